/**
 * Anti-entropy: replicas compare their contents and exchange the differences until they converge.
 * @see docs/protocols/anti-entropy.md
 * @module
 */
export { AntiEntropy } from "./anti-entropy.ts";
export type { AntiEntropyOptions } from "./anti-entropy.ts";
export { ByDigest } from "./by-digest.ts";
export { ANTI_ENTROPY_DEFAULTS, resolveAntiEntropyConfig } from "./config.ts";
export type { AntiEntropyConfig } from "./config.ts";
export { sameFingerprint } from "../../core/kernel/index.ts";
export { converse, turnOf } from "./conversation.ts";
export type { ConversationOptions } from "./conversation.ts";
export type { WordCounts } from "./range-comparison.ts";
export type {
  AntiEntropyCommand,
  AntiEntropyEvent,
  Comparison,
  DeltaPart,
  DigestStore,
  Direction,
  HostedStore,
  Store,
  StoreCopies,
  OpenStoreOptions,
  ReplicaName,
  StoreMaker,
  StoreOffering,
  IncompleteReason,
  StoreSearch,
  StoreSpec,
  StoreSuccession,
  StoreSummary,
  StoreTurn,
  WantedCopies,
} from "./store.ts";
export {
  ANTI_ENTROPY_CHANNEL,
  ANTI_ENTROPY_MESSAGES,
  MAX_IN_FLIGHT_BYTES,
  MAX_STORE_NAME,
  ROW_RANGES,
} from "./wire.ts";
export type { AntiEntropyMessage, News, HandOverAnswer, ComparisonMessage } from "./messages.ts";
export type { NeighbourInput, Neighbours } from "./neighbours.ts";
export { RangeBacklog } from "./range-answer.ts";
export { LARGE_STORE_ITEMS } from "./table-copy.ts";
export { RangeComparison } from "./range-comparison.ts";
export type { RangeStrategy } from "./range-comparison.ts";
export type { RangeStore } from "./range-answer.ts";
export { FingerprintTree, NO_SLOT } from "./fingerprint-tree.ts";
export type { Fingerprint } from "../../core/kernel/index.ts";
export { readField, sizeOfMessage, writeField, writeTagged } from "./wire.ts";
export { HASHER } from "../../core/kernel/index.ts";
export { RANGE_TAG, versionKey } from "./range-wire.ts";
export { clockIdOf } from "./clock-votes.ts";
export type { RelayedClock } from "./clock-votes.ts";
export type { ClockReading } from "./cluster-time.ts";
export { clockReadingOf, clusterMsOf, ClusterTime, LAST_WALL_MS, wholeMs } from "./cluster-time.ts";
