/**
 * The beginning of a text that is too long to be sent.
 * @module
 */

/** @internal At most so many UTF-16 units. Half a character, which no message can carry, becomes U+FFFD. */
export function cutText(text: string, units: number): string {
  return text.slice(0, units).replaceAll(/[\uD800-\uDFFF]/gu, "\uFFFD");
}
