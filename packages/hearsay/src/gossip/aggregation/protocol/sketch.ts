/**
 * A quantile sketch: a histogram whose bucket bounds grow by a constant factor.
 *
 *     key     -2        -1      0      1        2         3
 *         ────┼─────────┼──── |x| ≤ L ─┼────────┼─────────┼────▶ x        L · g^(k-1) < x ≤ L · g^k
 *
 * If there are too many buckets, the sketch collapses to the next level: g becomes g², and key k
 * becomes ⌈k / 2⌉. This merges adjacent buckets, and doubles the relative error.
 *
 * A bucket holds the fraction of all nodes whose value falls into it. These fractions are averaged
 * like any other number, so the sketch suits gossip. A collapse depends only on the key, so two
 * sketches of different levels merge at the coarser level without further error.
 * @see Epicoco, Melle, Cafaro, Pulimeno, Morleo 2020, UDDSketch; Masson, Rim, Lee 2019, DDSketch
 * @module
 */
import { exp, ln } from "../../../core/kernel/index.ts";
import { LARGEST_VALUE } from "./limits.ts";

// The buckets take up to 672 bytes, so a message that also has all counts still fits in a packet.
/**
 * The number of buckets in a quantile sketch, each of which takes 12 bytes in a packet. Beyond the
 * limit, adjacent buckets are merged, and the result has a larger error. A message with more
 * buckets is invalid (`tooMany`).
 */
export const MAX_BUCKETS = 56;
/**
 * The number of collapses after which only one bucket per sign remains, because 2¹⁵ exceeds
 * `LARGEST_KEY`.
 */
export const COARSEST_LEVEL = 15;
/** Values of a smaller magnitude count as 0. If the values are seconds, this is a nanosecond. */
const MIN_MAGNITUDE = 1e-9;
/**
 * The logarithm of the growth factor of buckets at level 0. As in DDSketch, the factor is (1 + α) /
 * (1 - α), here with α = 1%.
 */
const LN_FACTOR = ln(1.01 / 0.99);
/** The key of the largest value at level 0. */
export const LARGEST_KEY: number = Math.ceil(ln(LARGEST_VALUE / MIN_MAGNITUDE) / LN_FACTOR);

/** A bucket of the sketch, with the fraction of the nodes whose value falls into it. */
export interface Bucket {
  readonly key: number;
  readonly weight: number;
}

/** A quantile sketch, ordered by key, as it appears in messages and results. */
export interface SketchData {
  readonly level: number;
  readonly buckets: readonly Bucket[];
}

export const NO_SKETCH: SketchData = { level: 0, buckets: [] };

/** Returns the sketch of a single value. */
export function sketchOf(value: number): SketchData {
  return { level: 0, buckets: [{ key: keyOf(value), weight: 1 }] };
}

/**
 * Returns `a + factor · b` at the coarser of the two levels. The result is collapsed further if it
 * has too many buckets.
 */
export function addSketches(a: SketchData, b: SketchData, factor: number): SketchData {
  let level = Math.max(a.level, b.level);
  const weights = new Map<number, number>();
  for (const { key, weight } of a.buckets) add(weights, raise(key, a.level, level), weight);
  for (const { key, weight } of b.buckets) {
    add(weights, raise(key, b.level, level), factor * weight);
  }
  let sum = weights;
  while (sum.size > MAX_BUCKETS && level < COARSEST_LEVEL) {
    const coarser = new Map<number, number>();
    for (const [key, weight] of sum) add(coarser, raise(key, level, level + 1), weight);
    sum = coarser;
    level++;
  }
  const buckets = [...sum].map(([key, weight]) => ({ key, weight }));
  return { level, buckets: buckets.toSorted((one, other) => one.key - other.key) };
}

/** Returns the maximum relative error of a quantile, compared with the true value of that rank. */
export function relativeErrorOf({ level }: SketchData): number {
  const factor = exp(LN_FACTOR * (1 << level));
  return factor === Infinity ? 1 : (factor - 1) / (factor + 1);
}

/**
 * Returns the `q` quantile of a sketch, or `undefined` if the sketch is empty. The result is
 * clamped to `min` and `max`, if you pass them.
 */
export function quantileOf(
  { level, buckets }: SketchData,
  q: number,
  { min, max }: { readonly min: number; readonly max: number } = { min: -Infinity, max: Infinity },
): number | undefined {
  let total = 0;
  for (const { weight } of buckets) total += Math.max(0, weight);
  if (!(total > 0)) return undefined;
  let left = Math.min(1, Math.max(0, q)) * total;
  let last: Bucket | undefined;
  for (const bucket of buckets) {
    if (bucket.weight <= 0) continue;
    last = bucket;
    left -= bucket.weight;
    // Ignore a remainder that is only a rounding error, so that it does not select the next bucket.
    if (left <= 1e-12) break;
  }
  return last && Math.min(max, Math.max(min, valueOf(last.key, level)));
}

function keyOf(value: number): number {
  const size = Math.abs(value);
  if (!(size > MIN_MAGNITUDE)) return 0;
  const key = Math.min(LARGEST_KEY, Math.max(1, Math.ceil(ln(size / MIN_MAGNITUDE) / LN_FACTOR)));
  return value < 0 ? -key : key;
}

/** Returns the value that represents a bucket. It has the same relative distance to both bounds. */
function valueOf(key: number, level: number): number {
  if (key === 0) return 0;
  const width = LN_FACTOR * (1 << level);
  // 700 keeps `exp` finite: a double overflows near e^709.
  const upper = MIN_MAGNITUDE * exp(Math.min(700, width * Math.abs(key)));
  const value = Math.min(LARGEST_VALUE, (2 * upper) / (1 + exp(Math.min(700, width))));
  return key < 0 ? -value : value;
}

function raise(key: number, from: number, to: number): number {
  let size = Math.abs(key);
  for (let level = from; level < to; level++) size = Math.ceil(size / 2);
  return key < 0 ? -size : size;
}

function add(weights: Map<number, number>, key: number, weight: number): void {
  weights.set(key, (weights.get(key) ?? 0) + weight);
}
