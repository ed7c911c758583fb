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
  PUSH_SUM_DEFAULTS,
  PushSum,
  relativeErrorOf,
  resolveAveragingConfig,
  resolvePushSumConfig,
  sketchOf,
} from "../aggregation/index.ts";
export type {
  AveragingCommand,
  AveragingConfig,
  AveragingOptions,
  Bucket,
  Contribution,
  PushSumConfig,
  PushSumContribution,
  PushSumEstimate,
  PushSumOptions,
  Summed,
  ValueWanted,
  Wish,
  Withdrawal,
} from "../aggregation/index.ts";

/** @tier internal */
export {
  AVERAGING_CHANNEL,
  AVERAGING_MESSAGES,
  isValue,
  LARGEST_VALUE,
  MAX_AGGREGATE_NAME,
  MAX_AGGREGATES,
  MAX_BUCKETS,
  PUSH_SUM_CHANNEL,
  PUSH_SUM_MESSAGES,
} from "../aggregation/index.ts";
export type {
  Absent,
  AveragingMessage,
  Elsewhere,
  Exchange,
  Half,
  Holding,
} from "../aggregation/index.ts";
