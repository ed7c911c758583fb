/**
 * Keyv stores `{"value":…,"expires":…}` with the writer's clock, compares it with the reader's clock, and deletes a value that looks
 * expired. Without a conversion, one instance whose clock is ahead would empty the store for all.
 * @module
 */

const FIELD = ',"expires":';
/** A smaller difference is the duration of the write, and leaves the string as it was written. */
const TOLERANCE_MS = 1000;

/** Replaces the expiry in Keyv's JSON. Returns any other string unchanged. */
export function withKeyvExpiry(text: string, expires: number): string {
  if (!text.startsWith('{"value":') || !text.endsWith("}")) return text;
  const at = text.lastIndexOf(FIELD);
  // `NaN` if the field belongs to a nested object.
  const written = at < 0 ? Number.NaN : Number(text.slice(at + FIELD.length, -1));
  const differs = Math.abs(written - expires) > TOLERANCE_MS;
  return differs ? `${text.slice(0, at)}${FIELD}${Math.ceil(expires)}}` : text;
}
