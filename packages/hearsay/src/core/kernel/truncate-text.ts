/**
 * Truncates a string that is too long to be sent.
 * @module
 */

/**
 * Truncates `text` to at most `units` UTF-16 code units. A lone surrogate is replaced with U+FFFD,
 * because no message can encode it.
 */
export function truncateText(text: string, units: number): string {
  return text.slice(0, units).replaceAll(/[\uD800-\uDFFF]/gu, "\uFFFD");
}
