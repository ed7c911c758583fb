/**
 * The keyed store of Demers et al., and the strategies for comparing two such stores. A node's maps do
 * not use them.
 * @see docs/protocols/anti-entropy.md
 * @module
 */
export { KeyedComparison, STRATEGIES } from "./keyed-comparison.ts";
export type { KeyedComparisonOptions, Strategy } from "./keyed-comparison.ts";
export { KeyedStore } from "./keyed-store.ts";
export { keyedStores } from "./keyed-stores.ts";
export { KEYED_STORE_LIMITS, resolveKeyedStoreLimits } from "./keyed-store-options.ts";
export type { KeyedStoreLimits, KeyedStoreOptions } from "./keyed-store-options.ts";
export type { EntryChanged } from "./keyed-store.ts";
export type { Certificate, Entry } from "./entry.ts";
export type { KeyedMutation } from "./keyed-arguments.ts";
