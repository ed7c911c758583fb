/**
 * `hearsay/aggregation`: means, sums, counts and quantiles over the cluster.
 * @module
 */

/** @tier stable */
export { quantileOf } from "../aggregation/index.ts";
export type { Aggregated, AggregateResult, SketchData } from "../aggregation/index.ts";

/** @tier building-block */
export {
  addSketches,
  Averaging,
  AVERAGING_DEFAULTS,
  relativeErrorOf,
  resolveAveragingConfig,
  sketchOf,
} from "../aggregation/index.ts";
export { PUSH_SUM_DEFAULTS, PushSum, resolvePushSumConfig } from "../aggregation/research/index.ts";
export type {
  AveragingCommand,
  AveragingConfig,
  AveragingOptions,
  Bucket,
  Contribution,
  ValueWanted,
  Wish,
  Withdrawal,
} from "../aggregation/index.ts";
export type {
  PushSumConfig,
  PushSumContribution,
  PushSumEstimate,
  PushSumOptions,
  Summed,
} from "../aggregation/research/index.ts";

/** @tier internal */
export {
  AVERAGING_CHANNEL,
  AVERAGING_MESSAGES,
  isValue,
  LARGEST_VALUE,
  MAX_AGGREGATE_NAME,
  MAX_AGGREGATES,
  MAX_BUCKETS,
} from "../aggregation/index.ts";
export { PUSH_SUM_CHANNEL, PUSH_SUM_MESSAGES } from "../aggregation/research/index.ts";
export type {
  Absent,
  AveragingMessage,
  Elsewhere,
  Exchange,
  Holding,
} from "../aggregation/index.ts";
export type { Half } from "../aggregation/research/index.ts";
