/**
 * Shortens the values in error messages, so that a huge name or key does not flood a log.
 * @module
 */
import { truncateText } from "./truncate-text.ts";

/**
 * The maximum number of characters in a value that an error quotes in full. If a value is longer,
 * the error shows only its beginning.
 */
const MAX_QUOTED_CHARS = 200;
/**
 * The maximum number of characters in an error message. A longer message is shortened in the
 * middle, because the remedy is at the end.
 */
const MAX_ERROR_CHARS = 8192;

/**
 * Matches a JSON string. The pattern is lazy, because a greedy pattern would overflow the stack on
 * megabytes of input.
 */
const QUOTED = /(?<![^\s([])"(.*?(?<!\\)(?:\\\\)*)"/gs;

/** Returns the value, or only its beginning if the value is long. */
export function shortenedValue(value: string): string {
  if (typeof value !== "string" || value.length <= MAX_QUOTED_CHARS) return value;
  // Truncation may split a secret, which the agent's redaction would then not recognize. A final
  // word that contains a digit is therefore cut to 8 characters.
  const start = truncateText(value, MAX_QUOTED_CHARS / 2).replace(/[\w+/=-]+$/u, (word) =>
    /\d/u.test(word) ? word.slice(0, 8) : word,
  );
  return `${start}…`;
}

/** Shortens each quoted string in a message, and then the whole message. */
export function shortened(message: string): string {
  if (typeof message !== "string" || message.length <= MAX_QUOTED_CHARS) return message;
  const text = message.replaceAll(QUOTED, (_, value: string) => `"${shortenedValue(value)}"`);
  if (text.length <= MAX_ERROR_CHARS) return text;
  const kept = MAX_ERROR_CHARS / 8;
  return `${truncateText(text, kept)} … ${truncateText(text.slice(-kept), kept)}`;
}
