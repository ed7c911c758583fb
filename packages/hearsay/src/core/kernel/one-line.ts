/**
 * Escapes control characters in messages. Names of peers, topics and maps come from other nodes,
 * and could otherwise forge log lines or control a terminal.
 * @module
 */

/** Matches control characters, line and paragraph separators, and text direction overrides. */
// oxlint-disable-next-line no-control-regex -- these characters are the subject
const CONTROLS = /[\u0000-\u001F\u007F-\u009F\u2028-\u202E\u2066-\u2069]/gu;

/** Replaces each control character with a JSON escape sequence, such as `\n`. */
export function oneLine(text: string): string {
  if (typeof text !== "string") return text;
  return text.replaceAll(CONTROLS, (character) => {
    if (character < " ") return JSON.stringify(character).slice(1, -1);
    return `\\u${(character.codePointAt(0) as number).toString(16).padStart(4, "0")}`;
  });
}
