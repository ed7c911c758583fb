/**
 * The numbers on a time axis.
 * @module
 */

/** The labels of this many steps do not overlap on a phone. */
const MAX_STEPS = 8;

/** Returns evenly spaced round integers from 0 to `last`. */
export function ticksUpTo(last: number): number[] {
  const power = 10 ** Math.max(0, Math.floor(Math.log10(last / MAX_STEPS)));
  const step = power * ([1, 2, 5].find((factor) => last / (factor * power) <= MAX_STEPS) ?? 10);
  return Array.from({ length: Math.floor(last / step) + 1 }, (_, i) => i * step);
}
