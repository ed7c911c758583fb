/**
 * A node's result of a completed epoch, or its estimate during an epoch.
 * @module
 */
import { estimatedSize } from "./peaks.ts";
import { relativeErrorOf } from "./sketch.ts";
import type { SketchData } from "./sketch.ts";
import type { Holding } from "./wire.ts";

/** The result over all nodes, with its age and an estimate of its error. */
export interface AggregateResult {
  readonly aggregate: string;
  readonly epoch: number;
  /**
   * The number of this node's exchanges in the epoch. A result after only a few exchanges is
   * unreliable.
   */
  readonly exchanges: number;
  /** Whether the epoch has ended. Before that, the result is an estimate. */
  readonly settled: boolean;
  /** Milliseconds since the values in this result were sampled. */
  readonly ageMs: number;
  readonly mean: number;
  /**
   * The standard error of the mean. It combines the remaining differences between the nodes' means
   * with the bias from lost responses, which is estimated from the counts. It is `Infinity` before
   * the first exchange.
   */
  readonly meanError: number;
  /** The population variance of the values. */
  readonly variance: number;
  readonly min: number;
  readonly max: number;
  /** The estimated number of nodes with a value, or `undefined` if no node has started a count. */
  readonly count: number | undefined;
  /**
   * The standard error of `count`, from the spread of the individual counts. It is `undefined` with
   * fewer than four counts.
   */
  readonly countError: number | undefined;
  readonly sum: number | undefined;
  /**
   * The sketch from which `quantileOf` reads quantiles, or `undefined` if quantiles are not
   * collected.
   */
  readonly sketch: SketchData | undefined;
  /** The maximum relative error of a quantile. */
  readonly quantileError: number | undefined;
}

/** The fields of a result that do not come from the averaged values. */
export type ResultFrame = Pick<
  AggregateResult,
  "aggregate" | "epoch" | "exchanges" | "settled" | "ageMs" | "meanError"
>;

/**
 * The minimum fraction of the nodes that must have a value for there to be a result. One in a
 * billion is well above rounding errors.
 */
export const MIN_WEIGHT = 1e-9;

export function resultOf(holding: Holding, frame: ResultFrame): AggregateResult | undefined {
  const { weight, least, most, peaks, level, buckets } = holding;
  if (!(weight > MIN_WEIGHT)) return undefined;
  const mean = holding.mean / weight;
  const size = estimatedSize(peaks);
  const { drift = 0 } = size ?? {};
  const count = size && size.count * weight;
  const sketch = buckets.length > 0 ? { level, buckets } : undefined;
  const { aggregate, epoch, exchanges, settled, ageMs, meanError } = frame;
  // Rounding can make the difference of two large numbers negative.
  const variance = Math.max(0, holding.square / weight - mean * mean);
  // The fields are listed one by one, because with a spread V8 would store this object as a 3 kB
  // hash table.
  return {
    aggregate,
    epoch,
    exchanges,
    settled,
    ageMs,
    mean,
    meanError: Math.sqrt(meanError * meanError + drift * drift * variance),
    variance,
    min: least,
    max: most,
    count,
    countError: size?.error && size.error * weight,
    sum: count && mean * count,
    sketch,
    quantileError: sketch && relativeErrorOf(sketch),
  };
}
