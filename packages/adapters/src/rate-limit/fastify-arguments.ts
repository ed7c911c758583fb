/**
 * Reads window and limit from a call of @fastify/rate-limit, which does not expose its version.
 *
 *     version 9     incr(key, callback, max, ban)           the window is a number in the options
 *     since 10      incr(key, callback, timeWindow, max)    the options have the same number, or a function
 * @module
 */

/** The options that tell the two apart. */
interface Settings {
  readonly timeWindow?: unknown;
  readonly max?: unknown;
  readonly ban?: unknown;
  readonly exponentialBackoff?: unknown;
}

export function windowAndLimit(
  { timeWindow, max, ban, exponentialBackoff }: Settings,
  third: number = Number.NaN,
  fourth?: number,
): [windowMs: number, limit: number] {
  if (typeof timeWindow !== "number") return [third, fourth ?? Infinity];
  if (typeof max === "number") return [timeWindow, max];
  // A limit can be the same number as the window.
  const isBan = fourth === ban && exponentialBackoff === undefined;
  return [timeWindow, third !== timeWindow || isBan ? third : (fourth ?? third)];
}
