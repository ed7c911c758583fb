/**
 * The result of an epoch as one node has it, or an estimate of a running one.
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
  /** Exchanges of this node in the epoch. After a few, the result means little. */
  readonly exchanges: number;
  /** Whether the epoch has ended. Before that, the result is an estimate. */
  readonly settled: boolean;
  /** Ms since the values were taken that it is made of. */
  readonly ageMs: number;
  readonly mean: number;
  /**
   * Its standard error: how much the means of nodes still differ, and how far lost answers have
   * moved all of them, as estimated from the counts. `Infinity` before the first exchange.
   */
  readonly meanError: number;
  /** Of the population: the mean square of how far values are from their mean. */
  readonly variance: number;
  readonly min: number;
  readonly max: number;
  /** Nodes with a value; `undefined` if no node has led a count. */
  readonly count: number | undefined;
  /** Its standard error, from the spread of the counts; `undefined` with fewer than four. */
  readonly countError: number | undefined;
  readonly sum: number | undefined;
  /** What `quantileOf` reads quantiles from; `undefined` where they are not gathered. */
  readonly sketch: SketchData | undefined;
  /** How far a quantile may be from a value of that rank, relative to it. */
  readonly quantileError: number | undefined;
}

/** The fields of a result that do not come from the averaged values. */
export type ResultFrame = Pick<
  AggregateResult,
  "aggregate" | "epoch" | "exchanges" | "settled" | "ageMs" | "meanError"
>;

/**
 * There is no result if a smaller share of the nodes has a value. One in a billion, well above
 * errors of rounding.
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
  // Field by field: with a spread, V8 would store this object as a hash table of 3 kB.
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
