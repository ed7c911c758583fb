/**
 * `hearsay/anti-entropy`: protocols that detect and repair the differences between replicas.
 * @module
 */

/** @tier building-block */
export {
  ANTI_ENTROPY_DEFAULTS,
  AntiEntropy,
  ByDigest,
  converse,
  resolveAntiEntropyConfig,
} from "../gossip/anti-entropy/index.ts";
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
} from "../gossip/anti-entropy/index.ts";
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
  /** @deprecated Internal. */
  ANTI_ENTROPY_CHANNEL,
  /** @deprecated Internal. */
  ANTI_ENTROPY_MESSAGES,
  /** @deprecated Internal. */
  fingerprintOf,
  /** @deprecated Internal. */
  FingerprintTree,
  /** @deprecated Internal. */
  HASHER,
  /** @deprecated Internal. */
  MAX_STORE_NAME,
  /** @deprecated Internal. */
  NO_SLOT,
  /** @deprecated Internal. */
  RangeComparison,
  /** @deprecated Internal. */
  ROW_RANGES,
  /** @deprecated Internal. */
  sameFingerprint,
  /** @deprecated Internal. */
  turnOf,
} from "../gossip/anti-entropy/index.ts";
export type {
  /** @deprecated Internal. */
  AntiEntropyMessage,
  /** @deprecated Internal. */
  Confirmed,
  /** @deprecated Internal. */
  DeltaPart,
  /** @deprecated Internal. */
  Fingerprint,
  /** @deprecated Internal. */
  HostedStore,
  /** @deprecated Internal. */
  News,
  /** @deprecated Internal. */
  Offer,
  /** @deprecated Internal. */
  RangeOptions,
  /** @deprecated Internal. */
  RangeReply,
  /** @deprecated Internal. */
  RangeStore,
  /** @deprecated Internal. */
  Talk,
  /** @deprecated Internal. */
  TalkPart,
  /** @deprecated Internal. */
  WordCounts,
} from "../gossip/anti-entropy/index.ts";
