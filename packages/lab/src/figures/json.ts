/**
 * Serializes measured values as JSON.
 * @module
 */

/** A replacer for `JSON.stringify`. JSON has no NaN or Infinity, so such values become null. */
export function finite(_key: string, value: unknown): unknown {
  return typeof value === "number" && !Number.isFinite(value) ? null : value;
}
