/**
 * Shortens the values that are quoted in an error of a command or of the HTTP API, as the library
 * does in its own errors. This module is separate because commands load it without loading the
 * library.
 * @module
 */

const MAX_QUOTED_CHARS = 200;

/**
 * Matches a JSON string. The quantifier is lazy, because a greedy pattern would overflow the stack
 * on megabytes of input.
 */
const QUOTED = /(?<![^\s([])"(.*?(?<!\\)(?:\\\\)*)"/gs;

/**
 * Shortens the long quoted values in a message. Redact the message first, because a truncated
 * secret is no longer recognized.
 */
export function shortened(message: string): string {
  return message.replaceAll(QUOTED, (quoted, value: string) => {
    if (value.length <= MAX_QUOTED_CHARS) return quoted;
    return `"${value.slice(0, MAX_QUOTED_CHARS / 2).replace(/[\uD800-\uDBFF]$/u, "")}…"`;
  });
}
