/**
 * `hearsay/aggregation`: means, sums, counts and quantiles over the cluster.
 * @module
 */

/** @tier stable */
export { quantileOf } from "../protocols/state/aggregation/index.ts";
export type {
  Aggregated,
  AggregateResult,
  SketchData,
} from "../protocols/state/aggregation/index.ts";

/** @tier building-block */
export {
  addSketches,
  Averaging,
  AVERAGING_DEFAULTS,
  relativeErrorOf,
  resolveAveragingConfig,
  sketchOf,
} from "../protocols/state/aggregation/index.ts";
export {
  PUSH_SUM_DEFAULTS,
  PushSum,
  resolvePushSumConfig,
} from "../../../simulator/src/research/aggregation/index.ts";
export type {
  AveragingCommand,
  AveragingConfig,
  AveragingOptions,
  Bucket,
  Contribution,
  ValueWanted,
  Wish,
  Withdrawal,
} from "../protocols/state/aggregation/index.ts";
export type {
  PushSumConfig,
  PushSumContribution,
  PushSumEstimate,
  PushSumOptions,
  Summed,
} from "../../../simulator/src/research/aggregation/index.ts";

/** @tier internal */
export {
  AVERAGING_CHANNEL,
  AVERAGING_MESSAGES,
  isValue,
  LARGEST_VALUE,
  MAX_AGGREGATE_NAME,
  MAX_AGGREGATES,
  MAX_BUCKETS,
} from "../protocols/state/aggregation/index.ts";
export {
  PUSH_SUM_CHANNEL,
  PUSH_SUM_MESSAGES,
} from "../../../simulator/src/research/aggregation/index.ts";
export type {
  Absent,
  AveragingMessage,
  Elsewhere,
  Exchange,
  Holding,
} from "../protocols/state/aggregation/index.ts";
export type { Half } from "../../../simulator/src/research/aggregation/index.ts";
