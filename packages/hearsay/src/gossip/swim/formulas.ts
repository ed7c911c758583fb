/**
 * memberlist's formulas in integer arithmetic.
 *
 * Go computes them with logarithms, whose last bit differs between engines, and `ceil` and `trunc`
 * turn that into a different timeout. Each formula only needs to know between which powers a number
 * lies, which comparisons find exactly.
 * @see docs/protocols/swim.md, formulas
 * @module
 */

export { retransmitLimit } from "../../core/kernel/index.ts";

/**
 * The minimum suspicion timeout: `mult * max(1, log10(max(1, n))) * intervalMs`, with the logarithm
 * truncated to three decimals.
 */
export function suspicionTimeout(mult: number, n: number, intervalMs: number): number {
  return (mult * suspicionScale(n) * intervalMs) / 1000;
}

/**
 * Returns the suspicion timeout after `confirmations` of the `needed` confirmations have arrived.
 * The timeout falls logarithmically from `maxMs` to `minMs`.
 * @see Lifeguard §III.B
 */
export function shrunkTimeout(
  confirmations: number,
  needed: number,
  minMs: number,
  maxMs: number,
): number {
  if (confirmations >= needed) return minMs;
  const share = logarithm(confirmations + 1) / logarithm(needed + 1);
  // A rounding error can put a whole number of milliseconds just below its true value, so add a
  // millionth before truncating.
  const ms = Math.floor(maxMs - share * (maxMs - minMs) + 1e-6);
  return Math.max(minMs, ms);
}

/** Computes `trunc(max(1, log10(max(1, n))) * 1000)`. */
export function suspicionScale(n: number): number {
  let power = 10;
  let thousands = 1000;
  while (n >= power * 10) {
    power *= 10;
    thousands += 1000;
  }
  if (n <= power) return thousands;
  // Binary search for the last step that n / power reaches.
  let low = 0;
  let high = STEPS.length;
  while (high - low > 1) {
    const middle = (low + high) >> 1;
    if (power * (STEPS[middle] as number) <= n) low = middle;
    else high = middle;
  }
  return thousands + low;
}

/**
 * Returns the multiplier for the push/pull interval. It is 1 for up to 32 members (memberlist's
 * `pushPullScaleThreshold`), and increases by 1 each time the cluster size doubles.
 */
export function pushPullScale(n: number): number {
  let scale = 1;
  for (let limit = 32; n > limit; limit *= 2) scale++;
  return scale;
}

/**
 * Computes the natural logarithm of a positive integer by summing the series of `ln(i / (i - 1))`
 * in `1 / (2i - 1)`. It uses only basic arithmetic, which gives the same bits in every engine.
 */
export function logarithm(n: number): number {
  let sum = 0;
  for (let i = 2; i <= n; i++) {
    const x = 1 / (2 * i - 1);
    let power = x;
    for (let odd = 1; odd < SERIES_TERMS; odd += 2) {
      sum += (2 * power) / odd;
      power *= x * x;
    }
  }
  return sum;
}

/** The first omitted term is largest for i = 2, and even then is below 1e-18. */
const SERIES_TERMS = 35;

/**
 * The values `10 ** (i / 1000)` for i in 0..999. The scale of n is at least `thousands + i` when
 * `n >= power * STEPS[i]`.
 *
 * The table is computed by multiplication alone, which gives the same bits in every engine. The
 * accumulated error is below 1e-12 of a step. Apart from i = 0, where the product is exact, the
 * true thresholds are irrational, and up to 1,000,000 none is closer than 2e-5 to an integer, so no
 * comparison with an integer n can go wrong. The test proves this with big integers on both sides
 * of every threshold: the scale of n is s when `10 ** s <= n ** 1000 < 10 ** (s + 1)`.
 */
const STEPS: Float64Array = /* @__PURE__ */ thousandStepsToTen();

function thousandStepsToTen(): Float64Array {
  const thousandthRootOfTen = 1.0023052380778996;
  const steps = new Float64Array(1000);
  let step = 1;
  for (let i = 0; i < steps.length; i++) {
    steps[i] = step;
    step *= thousandthRootOfTen;
  }
  return steps;
}
