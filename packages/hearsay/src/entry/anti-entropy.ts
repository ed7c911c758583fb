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
  KEYED_STORE_LIMITS,
  KeyedComparison,
  KeyedStore,
  resolveAntiEntropyConfig,
  resolveKeyedStoreLimits,
  STRATEGIES,
} from "../anti-entropy/index.ts";
export type {
  AntiEntropyCommand,
  AntiEntropyConfig,
  AntiEntropyEvent,
  AntiEntropyOptions,
  Certificate,
  Comparison,
  ConversationOptions,
  DigestStore,
  Direction,
  Entry,
  EntryChanged,
  KeyedComparisonOptions,
  KeyedMutation,
  KeyedStoreLimits,
  KeyedStoreOptions,
  Store,
  StoreCopies,
  StoreMaker,
  StoreOffering,
  StoreSearch,
  StoreSpec,
  StoreSummary,
  StoreTurn,
  Strategy,
  WantedCopies,
} from "../anti-entropy/index.ts";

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
} from "../anti-entropy/index.ts";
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
} from "../anti-entropy/index.ts";
