/**
 * Aggregation: each node learns means, sums, counts, extrema, variance and quantiles over all
 * nodes.
 * @see docs/protocols/aggregation.md
 * @module
 */
export type { AggregateResult } from "./aggregate-result.ts";
export { Averaging } from "./averaging.ts";
export type { Aggregated, AveragingOptions, ValueWanted } from "./averaging.ts";
export type { AveragingCommand, Contribution, Wish, Withdrawal } from "./contribution.ts";
export { MAX_AGGREGATES, resolveAveragingConfig } from "./config.ts";
export type { AveragingConfig } from "./config.ts";
export { isValue } from "./limits.ts";
export { quantileOf } from "./sketch.ts";
export type { Bucket, SketchData } from "./sketch.ts";
export { AVERAGING_CHANNEL, AVERAGING_MESSAGES, MAX_AGGREGATE_NAME } from "./wire.ts";
export type { AveragingMessage } from "./wire.ts";
