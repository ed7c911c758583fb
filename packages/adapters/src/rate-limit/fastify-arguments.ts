/**
 * Reads the window and the limit from a call by @fastify/rate-limit. The arguments depend on the
 * plugin's version, which the plugin does not expose.
 *
 *     version   call                                   `timeWindow` in the options
 *     9         incr(key, callback, max, ban)          a number
 *     10+       incr(key, callback, timeWindow, max)   the same number, or a function
 * @module
 */

/** The options that distinguish the two signatures. */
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
  // The third argument alone is ambiguous, because the limit can equal the window.
  const isBan = fourth === ban && exponentialBackoff === undefined;
  return [timeWindow, third !== timeWindow || isBan ? third : (fourth ?? third)];
}
