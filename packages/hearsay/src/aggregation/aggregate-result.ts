/**
 * The result of an epoch as one node has it, or an estimate of a running one.
 * @module
 */
import { estimatedSize } from "./peaks.ts";
import { relativeErrorOf } from "./sketch.ts";
import type { SketchData } from "./sketch.ts";
import type { Holding } from "./wire.ts";

/** What the network has come to, with its age and an estimate of its error. */
export interface AggregateResult {
  readonly aggregate: string;
  readonly epoch: number;
  /** Exchanges of this node in the epoch. After a few, the result means little. */
  readonly exchanges: number;
  /** Whether the epoch has come to its end: before, it is an estimate under way. */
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
  /** Its standard error, as the instances differ; `undefined` where fewer than four have come. */
  readonly countError: number | undefined;
  readonly sum: number | undefined;
  /** What `quantileOf` reads quantiles from; `undefined` where they are not gathered. */
  readonly sketch: SketchData | undefined;
  /** How far a quantile may be from a value of that rank, relative to it. */
  readonly quantileError: number | undefined;
}

/** What goes with a holding in a result. */
export type ResultFrame = Pick<
  AggregateResult,
  "aggregate" | "epoch" | "exchanges" | "settled" | "ageMs" | "meanError"
>;

/** If a smaller share of nodes than this has a value, or none has come yet, there is no result. */
export const LEAST_WEIGHT = 1e-9;

export function resultOf(holding: Holding, frame: ResultFrame): AggregateResult | undefined {
  const { weight, least, most, peaks, level, buckets } = holding;
  if (!(weight > LEAST_WEIGHT)) return undefined;
  const mean = holding.mean / weight;
  const size = estimatedSize(peaks);
  const { drift = 0 } = size ?? {};
  const count = size && size.count * weight;
  const sketch = buckets.length > 0 ? { level, buckets } : undefined;
  const { aggregate, epoch, exchanges, settled, ageMs, meanError } = frame;
  // Two large numbers that are nearly the same may leave less than nothing.
  const variance = Math.max(0, holding.square / weight - mean * mean);
  // Field by field: so many by a spread would make a hash table of three kilobytes.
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
