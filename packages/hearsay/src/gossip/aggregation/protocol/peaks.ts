/**
 * COUNT: estimates the size of the network by averaging a peak distribution.
 *
 *     one node holds 1, all others 0      the average is 1 / n, and so n is 1 / average
 *
 * Several nodes each start a count with a random id. A node that does not know a count holds 0 for
 * it. If there are too many counts, those with the lowest ids are kept. Every node keeps the same
 * counts, so none of the kept counts loses mass.
 * @see Jelasity, Montresor, Babaoglu 2005, section 5
 * @module
 */

/**
 * The number of parallel counts in an epoch. Beyond the limit, all nodes keep the counts with the
 * lowest ids. A message with more counts is invalid (`tooMany`). The limit is four times the
 * default of `leaders`.
 */
export const MAX_PEAKS = 32;

/** A node's share of one count. */
export interface Peak {
  readonly id: number;
  readonly weight: number;
}

export const NO_PEAKS: readonly Peak[] = [];

/**
 * Returns `a + factor · b`, truncated to the `MAX_PEAKS` lowest ids. Both inputs must be sorted by
 * id.
 */
export function addPeaks(a: readonly Peak[], b: readonly Peak[], factor: number): readonly Peak[] {
  if (a.length === 0 && b.length === 0) return a;
  const sum: Peak[] = [];
  let [i, j] = [0, 0];
  while (sum.length < MAX_PEAKS && (i < a.length || j < b.length)) {
    const left = a[i];
    const right = b[j];
    const id = Math.min(left?.id ?? Infinity, right?.id ?? Infinity);
    let weight = 0;
    if (left?.id === id) {
      weight += left.weight;
      i++;
    }
    if (right?.id === id) {
      weight += factor * right.weight;
      j++;
    }
    sum.push({ id, weight });
  }
  return sum;
}

export interface SizeEstimate {
  readonly count: number;
  /**
   * The standard error, computed from the spread of the counts. It is `undefined` if there are
   * fewer than four counts.
   */
  readonly error: number | undefined;
  /**
   * How far lost responses have shifted an average, relative to the standard deviation of the
   * values. All counts start from the same distribution, so only losses make their averages differ.
   * It is 0 if there is only one count.
   */
  readonly drift: number;
}

/**
 * Returns the trimmed mean of the counts, without the highest and the lowest third, as in the
 * paper.
 */
export function estimatedSize(peaks: readonly Peak[]): SizeEstimate | undefined {
  // A count that has lost nearly all its weight is useless.
  const sizes = peaks.filter(({ weight }) => weight > 1e-12).map(({ weight }) => 1 / weight);
  if (sizes.length === 0) return undefined;
  sizes.sort((one, other) => one - other);
  const cut = Math.floor(sizes.length / 3);
  const kept = sizes.slice(cut, sizes.length - cut);
  const count = mean(kept);
  if (sizes.length < 2) return { count, error: undefined, drift: 0 };
  const weights = sizes.map((size) => 1 / size);
  const average = mean(weights);
  const spread = deviation(weights, average) / average;
  return {
    count,
    error: sizes.length < 4 ? undefined : (count * spread) / Math.sqrt(sizes.length),
    // A peak distribution over n nodes has a standard deviation of √(n - 1) times its average.
    drift: spread / Math.sqrt(Math.max(1, 1 / average - 1)),
  };
}

/** The sample standard deviation. */
function deviation(values: readonly number[], average: number): number {
  const squares = values.reduce((sum, value) => sum + (value - average) * (value - average), 0);
  return Math.sqrt(squares / (values.length - 1));
}

function mean(values: readonly number[]): number {
  return values.reduce((sum, value) => sum + value, 0) / values.length;
}
