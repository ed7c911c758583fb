/**
 * The range of values that aggregation accepts from peers and from the application.
 * @module
 */

/** Larger values are refused, because the sum of a million squared values must be finite. */
export const LARGEST_VALUE = 1e100;

/**
 * Whether these numbers form a valid estimate. Do not use it for a `change` message, whose fields
 * may be negative.
 */
export function isValidEstimate(
  weight: number,
  mean: number,
  square: number,
  min: number,
  max: number,
): boolean {
  if (!(weight >= 0 && weight <= 1 && isValue(mean))) return false;
  if (!(square >= 0 && square <= LARGEST_VALUE * LARGEST_VALUE)) return false;
  // While no value is known, `min` and `max` still have their initial, inverted values.
  return min <= max || (min === LARGEST_VALUE && max === -LARGEST_VALUE);
}

/** Whether a value can be aggregated. */
export function isValue(value: unknown): value is number {
  return typeof value === "number" && value >= -LARGEST_VALUE && value <= LARGEST_VALUE;
}
