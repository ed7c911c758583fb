/**
 * Describes options as a string, so that the options from two evaluations of the same code compare
 * as equal although their functions and pools are new objects.
 * @module
 */

/** The depth to which options are compared. It is enough for all nested options. */
const OPTION_DEPTH = 5;

export function describeOptions(value: unknown, depth: number = OPTION_DEPTH): string {
  if (typeof value !== "object" || value === null || ArrayBuffer.isView(value))
    return String(value);
  const isPlain = Array.isArray(value) || Object.getPrototypeOf(value) === Object.prototype;
  if (!isPlain || depth === 0) return "object";
  const entries = Object.entries(value).map(([key, one]) => {
    return `${key}: ${typeof one === "function" || key === "logger" ? "" : describeOptions(one, depth - 1)}`;
  });
  return `{${entries.toSorted().join(", ")}}`;
}
