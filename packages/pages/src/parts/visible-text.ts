/**
 * Text that others have written, made harmless for the sentence around it.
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

/** The visible text in parts. Those at odd places run from right to left, and would pull numbers and commas along. */
export function directionParts(text: string): string[] {
  return visible(text).split(RUN);
}

/** For places that take no elements, such as the title of the tab: invisible marks enclose those parts. */
export function isolated(text: string): string {
  return directionParts(text)
    .map((part, i) => (i % 2 === 0 ? part : `\u2067${part}\u2069`))
    .join("");
}
