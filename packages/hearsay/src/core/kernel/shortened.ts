/**
 * Shortens the values in error messages, so that a huge name or key does not flood a log.
 * @module
 */
import { cutText } from "./cut-text.ts";

/** Characters of a value that an error quotes in full. Of a longer value, it shows the beginning. */
const MAX_QUOTED_CHARS = 200;
/** Characters of an error message. A longer one loses its middle, because the remedy is at the end. */
const MAX_ERROR_CHARS = 8192;

/** A string in JSON. A greedy pattern would overflow the stack on megabytes. */
const QUOTED = /(?<![^\s([])"(.*?(?<!\\)(?:\\\\)*)"/gs;

/** The value, or its beginning if it is long. @internal */
export function shortenedValue(value: string): string {
  if (typeof value !== "string" || value.length <= MAX_QUOTED_CHARS) return value;
  // The cut may split a secret, which the agent's redaction would then not recognize.
  const start = cutText(value, MAX_QUOTED_CHARS / 2).replace(/[\w+/=-]+$/u, (word) =>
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
  return `${cutText(text, kept)} … ${cutText(text.slice(-kept), kept)}`;
}
