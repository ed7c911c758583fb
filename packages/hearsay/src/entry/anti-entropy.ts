/**
 * `hearsay/anti-entropy`: replicas that find their differences and repair them.
 * @module
 */

/** @tier building-block */
export {
  ANTI_ENTROPY_DEFAULTS,
  AntiEntropy,
  ByDigest,
  converse,
  resolveAntiEntropyConfig,
} from "../protocols/maps/anti-entropy/index.ts";
export {
  KEYED_STORE_LIMITS,
  KeyedComparison,
  KeyedStore,
  resolveKeyedStoreLimits,
  STRATEGIES,
} from "../../../simulator/src/research/anti-entropy/index.ts";
export type {
  AntiEntropyCommand,
  AntiEntropyConfig,
  AntiEntropyEvent,
  AntiEntropyOptions,
  Comparison,
  ConversationOptions,
  DigestStore,
  Direction,
  Store,
  StoreCopies,
  StoreMaker,
  StoreOffering,
  SearchGap,
  StoreSearch,
  StoreSpec,
  StoreSummary,
  StoreTurn,
  WantedCopies,
} from "../protocols/maps/anti-entropy/index.ts";
export type {
  Certificate,
  Entry,
  EntryChanged,
  KeyedComparisonOptions,
  KeyedMutation,
  KeyedStoreLimits,
  KeyedStoreOptions,
  Strategy,
} from "../../../simulator/src/research/anti-entropy/index.ts";

/** @tier internal */
export {
  ANTI_ENTROPY_CHANNEL,
  ANTI_ENTROPY_MESSAGES,
  fingerprintOf,
  FingerprintTree,
  HASHER,
  MAX_STORE_NAME,
  NO_SLOT,
  RangeComparison,
  ROW_RANGES,
  sameFingerprint,
  turnOf,
} from "../protocols/maps/anti-entropy/index.ts";
export type {
  AntiEntropyMessage,
  Confirmed,
  DeltaPart,
  Fingerprint,
  HostedStore,
  News,
  Offer,
  RangeOptions,
  RangeReply,
  RangeStore,
  Talk,
  TalkPart,
  WordCounts,
} from "../protocols/maps/anti-entropy/index.ts";
