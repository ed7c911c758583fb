/**
 * Latency distributions. Each is implemented as its quantile function, which maps one random number
 * in `[0, 1)` to one value.
 *
 *     constant      20            ─────┃─────
 *     uniform       [10, 30]      ──┏━━━━━┓──
 *     exponential   mean 20       ┗┓┗━━━┻━━━━──   queueing delays
 *     lognormal     median 20     ──▄█▆▄▂▁▁▁──    round-trip times on the internet
 *
 * Each value consumes exactly one random number, so changing the distribution does not change other
 * random decisions. All operations are exactly specified, so every JavaScript engine computes the
 * same bits.
 * @module
 */
import { exp, ln, optionError, checkOptions } from "../../../hearsay/src/core/kernel/index.ts";

/** The one-way delay between two hosts in milliseconds: a constant, a range, or a distribution. */
export type Latency =
  | number
  | readonly [least: number, most: number]
  | {
      readonly type: "exponential";
      readonly meanMs: number;
      /** The minimum value, which is included in the mean. @default 0 */
      readonly leastMs?: number | undefined;
    }
  | {
      readonly type: "lognormal";
      readonly medianMs: number;
      /** The standard deviation of the logarithm, at most 3. @default 0.5 */
      readonly sigma?: number | undefined;
    };

/** With this value, the 99th percentile is 3.2 times the median. */
const DEFAULT_SIGMA = 0.5;
/**
 * The maximum `sigma` of a lognormal latency, at which the 99th percentile is a thousand times the
 * median. A larger value is rejected.
 */
const MAX_SIGMA = 3;
const EXPECTED =
  "milliseconds >= 0, a range [min, max], or an exponential or lognormal distribution";

/** A distribution of delays or sizes. */
export interface Distribution {
  /**
   * Returns the quantile: the value below which the fraction `unit` of all values lies. `unit` is
   * in `[0, 1)`.
   */
  at(unit: number): number;
}

/** @throws HearsayError `ERR_OPTION` */
export function distributionOf(latency: Latency): Distribution {
  if (typeof latency === "number") return uniform(latency, latency, latency);
  if (Array.isArray(latency)) return uniform(latency[0] as number, latency[1] as number, latency);
  const { type } = latency as Exclude<Latency, number | readonly number[]>;
  if (type === "exponential") {
    checkOptions(latency, { type, meanMs: true, leastMs: true });
    const { meanMs, leastMs = 0 } = latency as Extract<Latency, { type: "exponential" }>;
    check(leastMs >= 0 && meanMs >= leastMs && meanMs < Infinity, latency);
    return new Exponential(leastMs, meanMs - leastMs);
  }
  const { medianMs, sigma = DEFAULT_SIGMA } = latency as Extract<Latency, { type: "lognormal" }>;
  check(type === "lognormal" && medianMs >= 0 && medianMs < Infinity, latency);
  checkOptions(latency, { type, medianMs: true, sigma: true });
  check(sigma >= 0 && sigma <= MAX_SIGMA, latency);
  return new LogNormal(medianMs, sigma);
}

function uniform(min: number, max: number, received: unknown): Distribution {
  check(min >= 0 && max >= min && max < Infinity, received);
  return new Uniform(min, max - min);
}

function check(holds: boolean, received: unknown): void {
  if (!holds) throw optionError("latencyMs", EXPECTED, JSON.stringify(received));
}

class Uniform implements Distribution {
  readonly #min: number;
  readonly #span: number;

  constructor(min: number, span: number) {
    this.#min = min;
    this.#span = span;
  }

  at(unit: number): number {
    return this.#min + unit * this.#span;
  }
}

class Exponential implements Distribution {
  readonly #min: number;
  readonly #mean: number;

  constructor(min: number, mean: number) {
    this.#min = min;
    this.#mean = mean;
  }

  at(unit: number): number {
    return this.#min - this.#mean * ln(1 - unit);
  }
}

class LogNormal implements Distribution {
  readonly #median: number;
  readonly #sigma: number;

  constructor(median: number, sigma: number) {
    this.#median = median;
    this.#sigma = sigma;
  }

  at(unit: number): number {
    return this.#median * exp(this.#sigma * normalQuantile(unit));
  }
}

/** Half of the smallest step of `Rng.unit`. It replaces 0, whose logarithm is infinite. */
const FINEST = 1 / 8_589_934_592;
/** Acklam's formula for the tails applies below `TAIL` and above `1 - TAIL`. */
const TAIL = 0.02425;

/* Coefficients of Acklam's rational approximations, highest power first. */
const CENTRE_ABOVE = [
  -39.69683028665376, 220.9460984245205, -275.9285104469687, 138.357751867269, -30.66479806614716,
  2.506628277459239,
];
const CENTRE_BELOW = [
  -54.47609879822406, 161.5858368580409, -155.6989798598866, 66.80131188771972, -13.28068155288572,
  1,
];
const TAIL_ABOVE = [
  -0.007784894002430293, -0.3223964580411365, -2.400758277161838, -2.549732539343734,
  4.374664141464968, 2.938163982698783,
];
const TAIL_BELOW = [
  0.007784695709041462, 0.3224671290700398, 2.445134137142996, 3.754408661907416, 1,
];

/**
 * Returns the value below which the fraction `unit` of a standard normal distribution lies. The
 * relative error is below 1.2e-9.
 * @see Acklam 2003, An algorithm for computing the inverse normal cumulative distribution function
 */
export function normalQuantile(unit: number): number {
  if (unit > 0.5) return -normalQuantile(1 - unit);
  if (unit < TAIL) {
    const q = Math.sqrt(-2 * ln(Math.max(unit, FINEST)));
    return polynomial(TAIL_ABOVE, q) / polynomial(TAIL_BELOW, q);
  }
  const q = unit - 0.5;
  const r = q * q;
  return (q * polynomial(CENTRE_ABOVE, r)) / polynomial(CENTRE_BELOW, r);
}

function polynomial(coefficients: readonly number[], x: number): number {
  let sum = 0;
  for (const coefficient of coefficients) sum = sum * x + coefficient;
  return sum;
}
