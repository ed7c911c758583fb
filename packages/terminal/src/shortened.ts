/**
 * Shortens the values that an error of a command or of the HTTP API quotes, as the library does in
 * its own errors. Commands load this module without the library.
 * @module
 */

const MAX_QUOTED_CHARS = 200;

/** A string in JSON. A greedy pattern would overflow the stack on megabytes. */
const QUOTED = /(?<![^\s([])"(.*?(?<!\\)(?:\\\\)*)"/gs;

/** Redact the message first, because a secret is not recognized by its beginning. */
export function shortened(message: string): string {
  return message.replaceAll(QUOTED, (quoted, value: string) => {
    if (value.length <= MAX_QUOTED_CHARS) return quoted;
    return `"${value.slice(0, MAX_QUOTED_CHARS / 2).replace(/[\uD800-\uDBFF]$/u, "")}…"`;
  });
}
