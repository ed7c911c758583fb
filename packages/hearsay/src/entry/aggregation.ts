/**
 * `hearsay/aggregation`: means, sums, counts and quantiles over the cluster.
 * @module
 */

export { PushSum } from "../../../simulator/src/research/aggregation/index.ts";
export type {
  PushSumConfig,
  PushSumContribution,
  PushSumEstimate,
  PushSumOptions,
  Summed,
} from "../../../simulator/src/research/aggregation/index.ts";
export { Averaging } from "../gossip/aggregation/protocol/index.ts";
export type {
  AveragingCommand,
  AveragingConfig,
  AveragingOptions,
  Bucket,
  Contribution,
  Wish,
  Withdrawal,
} from "../gossip/aggregation/protocol/index.ts";
