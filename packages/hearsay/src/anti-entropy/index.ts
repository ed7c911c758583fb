/**
 * Anti-entropy: replicas find out what differs, and come to the same.
 * @see docs/protocols/anti-entropy.md
 * @module
 */
export { AntiEntropy } from "./anti-entropy.ts";
export type { AntiEntropyOptions } from "./options.ts";
export { ByDigest } from "./by-digest.ts";
export { ANTI_ENTROPY_DEFAULTS, resolveAntiEntropyConfig } from "./config.ts";
export type { AntiEntropyConfig } from "./config.ts";
export { fingerprintOf, sameFingerprint } from "./fingerprint.ts";
export { converse, turnOf } from "./research/conversation.ts";
export type { ConversationOptions } from "./research/conversation.ts";
export { KeyedComparison, STRATEGIES } from "./research/keyed-comparison.ts";
export type { KeyedComparisonOptions, Strategy } from "./research/keyed-comparison.ts";
export type { WordCounts } from "./range-comparison.ts";
export { KeyedStore } from "./research/keyed-store.ts";
export { KEYED_STORE_LIMITS, resolveKeyedStoreLimits } from "./research/keyed-store-options.ts";
export type { KeyedStoreLimits, KeyedStoreOptions } from "./research/keyed-store-options.ts";
export type { EntryChanged, KeyedMutation } from "./research/keyed-store.ts";
export type { Certificate, Entry } from "./research/entry.ts";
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
  StoreMaker,
  StoreOffering,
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
  MAX_STORE_NAME,
  isComparisonAt,
  ROW_RANGES,
} from "./wire.ts";
export type {
  AntiEntropyMessage,
  Change,
  ChangeEcho,
  ChangeWave,
  Confirmed,
  Declined,
  HandOver,
  News,
  Offer,
  Seek,
  Sought,
  Summary,
  HandOverAnswer,
  HandOverHint,
  Talk,
  TalkPart,
} from "./messages.ts";
export { RangeComparison } from "./range-comparison.ts";
export type { RangeOptions, RangeReply } from "./range-comparison.ts";
export type { RangeStore } from "./range-store.ts";
export { FingerprintTree, NO_SLOT } from "./fingerprint-tree.ts";
export type { Fingerprint } from "./fingerprint.ts";
export { writeField } from "./field-bytes.ts";
export { HASHER } from "./fingerprint.ts";
