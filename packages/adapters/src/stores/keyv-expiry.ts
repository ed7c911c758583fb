/**
 * Converts Keyv's expiry times to the reader's clock. Keyv stores `{"value":…,"expires":…}` using
 * the writer's clock, compares the expiry with the reader's clock, and deletes a value that looks
 * expired. Without the conversion, one instance whose clock is ahead would empty the store for all
 * instances.
 * @module
 */

const FIELD = ',"expires":';
/**
 * A difference up to this value is attributed to the duration of the write, and the string is left
 * unchanged.
 */
const TOLERANCE_MS = 1000;

/** Replaces the expiry in Keyv's JSON. Returns any other string unchanged. */
export function withKeyvExpiry(text: string, expires: number): string {
  if (!text.startsWith('{"value":') || !text.endsWith("}")) return text;
  const at = text.lastIndexOf(FIELD);
  // The result is `NaN` if the field belongs to a nested object.
  const written = at < 0 ? Number.NaN : Number(text.slice(at + FIELD.length, -1));
  const differs = Math.abs(written - expires) > TOLERANCE_MS;
  return differs ? `${text.slice(0, at)}${FIELD}${Math.ceil(expires)}}` : text;
}
