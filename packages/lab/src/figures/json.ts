/**
 * Values as JSON.
 * @module
 */

/** JSON has no NaN, so missing values are null. */
export function finite(_key: string, value: unknown): unknown {
  return typeof value === "number" && !Number.isFinite(value) ? null : value;
}
