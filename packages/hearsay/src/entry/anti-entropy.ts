/**
 * `hearsay/anti-entropy`: protocols that detect and repair the differences between replicas.
 * @module
 */

export {
  KeyedComparison,
  KeyedStore,
  keyedStores,
} from "../../../simulator/src/research/anti-entropy/index.ts";
export type {
  Certificate,
  Entry,
  KeyedComparisonOptions,
  KeyedMutation,
  KeyedStoreLimits,
  KeyedStoreOptions,
  Strategy,
} from "../../../simulator/src/research/anti-entropy/index.ts";
export { AntiEntropy, ByDigest, converse } from "../gossip/anti-entropy/index.ts";
export type {
  AntiEntropyCommand,
  AntiEntropyConfig,
  AntiEntropyOptions,
  Comparison,
  ConversationOptions,
  DigestStore,
  Direction,
  IncompleteReason,
  OpenStoreOptions,
  ReplicaName,
  Store,
  StoreCopies,
  StoreMaker,
  StoreOffering,
  StoreSearch,
  StoreSpec,
  StoreSummary,
  StoreTurn,
  WantedCopies,
} from "../gossip/anti-entropy/index.ts";
