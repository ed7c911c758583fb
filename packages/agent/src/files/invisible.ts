/**
 * Detects characters that are invisible or look like a plain space. They are common in text that is
 * copied from a web page or a word processor.
 * @module
 */

/**
 * Spaces other than U+0020, line separators, and format characters such as the zero-width space.
 */
export const INVISIBLE: RegExp = /(?! )[\p{Z}\p{Cf}]/gu;

const NAMES: Readonly<Record<string, string>> = {
  "\u00A0": "a non-breaking space",
  "\u2007": "a non-breaking space",
  "\u202F": "a non-breaking space",
  "\u00AD": "a soft hyphen",
  "\u200B": "a zero-width space",
  "\uFEFF": "a byte-order mark",
};

/**
 * Returns the text as it appears on screen: special spaces become plain spaces, and other invisible
 * characters are removed.
 */
export function withoutInvisible(text: string): string {
  return text.replaceAll(INVISIBLE, (character) => (isSpace(character) ? " " : ""));
}

/**
 * Names the first invisible character of a text and says what to do; `undefined` if the text has
 * none.
 */
export function invisibleAdvice(text: string): string | undefined {
  const [character] = text.match(INVISIBLE) ?? [];
  if (character === undefined) return undefined;
  const name =
    NAMES[character] ?? (isSpace(character) ? "a special space" : "an invisible character");
  const code = (character.codePointAt(0) as number).toString(16).toUpperCase().padStart(4, "0");
  return `${name} (U+${code}): ${isSpace(character) ? "replace it with a plain space" : "delete it"}`;
}

function isSpace(character: string): boolean {
  return /\p{Z}/u.test(character);
}
