/**
 * Escapes and isolates untrusted text, so that it cannot change how the surrounding sentence is
 * displayed.
 * @module
 */

/** Letters that are written from right to left, with the spaces and accents between them. */
const LETTER = String.raw`[\u0590-\u08ff\ufb1d-\ufdff\ufe70-\ufefe\u{10800}-\u{10fff}\u{1e800}-\u{1efff}]`;
const RUN = new RegExp(String.raw`(${LETTER}(?:[ \p{M}\u200c\u200d]*${LETTER})*)`, "u");

/** Shows direction marks and control characters as the command line does: `\u{202e}`. */
export function visible(text: string): string {
  return text.replaceAll(/[\p{Cc}\p{Zl}\p{Zp}\p{Bidi_Control}]/gu, (character) => {
    return `\\u{${(character.codePointAt(0) as number).toString(16)}}`;
  });
}

/**
 * Splits the escaped text into parts. The parts at odd indices are right-to-left text, which would
 * reorder adjacent numbers and commas unless it is isolated.
 */
export function directionParts(text: string): string[] {
  return visible(text).split(RUN);
}

/**
 * Encloses the right-to-left parts in Unicode isolate characters, for places that cannot contain
 * elements, such as the document title.
 */
export function isolated(text: string): string {
  return directionParts(text)
    .map((part, i) => (i % 2 === 0 ? part : `\u2067${part}\u2069`))
    .join("");
}
