/**
 * `hearsay/aggregation`: means, sums, counts and quantiles over the cluster.
 * @module
 */

/** @tier stable */
export { quantileOf } from "../gossip/aggregation/protocol/index.ts";
export type {
  Aggregated,
  AggregateResult,
  SketchData,
} from "../gossip/aggregation/protocol/index.ts";

/** @tier building-block */
export {
  addSketches,
  Averaging,
  AVERAGING_DEFAULTS,
  relativeErrorOf,
  resolveAveragingConfig,
  sketchOf,
} from "../gossip/aggregation/protocol/index.ts";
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
} from "../gossip/aggregation/protocol/index.ts";
export type {
  PushSumConfig,
  PushSumContribution,
  PushSumEstimate,
  PushSumOptions,
  Summed,
} from "../../../simulator/src/research/aggregation/index.ts";

/** @tier internal */
export {
  /** @deprecated Internal. */
  AVERAGING_CHANNEL,
  /** @deprecated Internal. */
  AVERAGING_MESSAGES,
  /** @deprecated Internal. */
  isValue,
  /** @deprecated Internal. */
  LARGEST_VALUE,
  /** @deprecated Internal. */
  MAX_AGGREGATE_NAME,
  /** @deprecated Internal. */
  MAX_AGGREGATES,
  /** @deprecated Internal. */
  MAX_BUCKETS,
} from "../gossip/aggregation/protocol/index.ts";
export {
  /** @deprecated Internal. */
  PUSH_SUM_CHANNEL,
  /** @deprecated Internal. */
  PUSH_SUM_MESSAGES,
} from "../../../simulator/src/research/aggregation/index.ts";
export type {
  /** @deprecated Internal. */
  Absent,
  /** @deprecated Internal. */
  AveragingMessage,
  /** @deprecated Internal. */
  Elsewhere,
  /** @deprecated Internal. */
  Exchange,
  /** @deprecated Internal. */
  Holding,
} from "../gossip/aggregation/protocol/index.ts";
export type {
  /** @deprecated Internal. */
  Half,
} from "../../../simulator/src/research/aggregation/index.ts";
