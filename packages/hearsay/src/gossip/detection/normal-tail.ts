/**
 * The logarithm of the normal distribution's tail. It also works where the tail itself would
 * underflow.
 *
 *     Q(z) = P(Z > z)        z < 2.5    1/2 − φ(z) · (z + z³/3 + z⁵/15 + …)
 *                            z >= 2.5   φ(z) / (z + 1/(z + 2/(z + 3/(z + …))))
 *
 * It uses only `+ − × ÷`, so that every JavaScript engine computes identical suspicion levels.
 * @see Abramowitz and Stegun 26.2.11, 26.2.14
 * @module
 */
import { exp, ln } from "../../core/kernel/index.ts";

/** ln √(2π). */
const LN_ROOT_TWO_PI = 0.918_938_533_204_672_8;
/**
 * From this value of z upward, the continued fraction converges faster than the series, which loses
 * precision. The limits below give both methods enough terms for double precision.
 */
const FAR = 2.5;
const FRACTION_TERMS = 100;
const MIN_TERM = 1e-18;

/**
 * Returns `−log10 Q(z)`, which is 0.301 at z = 0 and 15.2 at z = 8. For negative z, it tends to 0.
 */
export function normalTail(z: number): number {
  if (Number.isNaN(z)) return NaN;
  if (z === Infinity) return Infinity;
  const size = Math.abs(z);
  const minusLn = size < FAR ? 0 - ln(near(size)) : far(size);
  // For negative z, Q(z) = 1 − Q(−z).
  return (z < 0 ? 0 - ln(1 - exp(-minusLn)) : minusLn) / Math.LN10;
}

function near(z: number): number {
  let term = z;
  let sum = z;
  for (let odd = 3; term > MIN_TERM * sum; odd += 2) {
    term = (term * z * z) / odd;
    sum += term;
  }
  return 0.5 - sum * exp(-(z * z) / 2 - LN_ROOT_TWO_PI);
}

/** Returns `−ln Q(z)`, computed with the continued fraction. */
function far(z: number): number {
  let fraction = z;
  for (let k = FRACTION_TERMS; k >= 1; k--) fraction = z + k / fraction;
  return (z * z) / 2 + LN_ROOT_TWO_PI + ln(fraction);
}
