/**
 * Creates the option `make` of `AntiEntropy` for keyed stores.
 * @module
 */
import { checkOptions, optionError } from "../../../../hearsay/src/core/kernel/index.ts";
import type { StoreMaker } from "../../../../hearsay/src/gossip/anti-entropy/index.ts";
import { KEYED_COMPARISON_OPTIONS, KeyedComparison } from "./keyed-comparison.ts";
import type { KeyedComparisonOptions } from "./keyed-comparison.ts";
import { KEYED_STORE_OPTIONS } from "./keyed-store-options.ts";
import type { KeyedStoreOptions } from "./keyed-store-options.ts";
import { KeyedStore } from "./keyed-store.ts";

/**
 * Returns a `make` for `AntiEntropy` that creates each store as a `KeyedStore` with a
 * `KeyedComparison`. It takes the options of both classes, and the node's name is the origin.
 * @throws HearsayError `ERR_OPTION`
 */
export function keyedStores<V = Uint8Array | undefined>(
  options: Omit<KeyedStoreOptions<V>, "origin"> & KeyedComparisonOptions = {},
): StoreMaker<KeyedStore<V>> {
  // AntiEntropy passes a store's description to its option `make`.
  if (typeof options === "object" && options !== null && "store" in options && "kind" in options)
    throw optionError("make", "keyedStores()", "keyedStores", "Call the function");
  const known = { value: true, ...KEYED_COMPARISON_OPTIONS.rows, ...KEYED_STORE_OPTIONS.rows };
  const { strategy, direction, fanOut, branching, listed, recentMs, ...ofStore } = checkOptions(
    options,
    known,
  );
  if (strategy === "checksum" && (direction === "push" || direction === "pull"))
    throw optionError("direction", '"pushPull" with the strategy "checksum"', direction);
  const ofComparison = { strategy, direction, fanOut, branching, listed, recentMs };
  const make: StoreMaker<KeyedStore<V>> = (_spec, origin) => {
    if (origin === undefined)
      throw optionError("name", "the node's name, as an option of AntiEntropy", origin);
    const store = new KeyedStore<V>({ ...ofStore, origin });
    return {
      store,
      comparison: new KeyedComparison(store, ofComparison as KeyedComparisonOptions),
    };
  };
  // Report wrong options now, and not when the first store opens.
  make({ store: "", kind: "" }, "origin");
  return make;
}
