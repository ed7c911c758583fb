/**
 * Measures how many columns a string occupies on a terminal.
 * @module
 */
import { stripVTControlCharacters } from "node:util";
import { isPrintableAscii, lazyPattern } from "./lazy-pattern.ts";

/**
 * Matches the characters that occupy two columns: East Asian letters and symbols, full-width forms,
 * and emoji.
 */
const WIDE = lazyPattern(
  String.raw`^(?:[\u1100-\u115F\u2E80-\u303E\u3041-\uA4CF\uA960-\uA97F\uAC00-\uD7A3\uF900-\uFAFF\uFE30-\uFE6F\uFF01-\uFF60\uFFE0-\uFFE6\u{1B000}-\u{1B2FF}\u{20000}-\u{3FFFD}]|\p{Emoji_Presentation}|\p{Emoji}\uFE0F|\p{RI}{2})`,
);
/**
 * Matches the graphemes that occupy no column: isolated combining marks, control characters and
 * format characters.
 */
const INVISIBLE = lazyPattern(String.raw`^[\p{M}\p{Cc}\p{Cf}]`);

let graphemes: Intl.Segmenter | undefined;

/**
 * Returns the width of a string in columns. Colour codes have no width, and combining marks add
 * nothing to the width of their letter.
 */
export function displayWidth(text: string): number {
  const shown = isPrintableAscii(text) ? text : stripVTControlCharacters(text);
  if (isPrintableAscii(shown)) return shown.length;
  graphemes ??= new Intl.Segmenter("en", { granularity: "grapheme" });
  let width = 0;
  for (const { segment } of graphemes.segment(shown)) {
    if (WIDE().test(segment)) width += 2;
    else if (!INVISIBLE().test(segment)) width += 1;
  }
  return width;
}
