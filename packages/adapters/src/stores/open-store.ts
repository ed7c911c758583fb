/**
 * An adapter's handle on a store. Adapters with the same name on one node share the store, and the
 * last adapter to close also closes the store.
 * @module
 */
import { HearsayError } from "hearsay";
import type { HearsayNode } from "hearsay";
import { optionError } from "hearsay/internal";
import { endWithNode } from "../node/program-node.ts";
import type { ProgramNode } from "../node/program-node.ts";
import { memoryTwinCheck } from "./memory-twin.ts";
import { openRowsOf, SharedStore } from "./shared-store.ts";
import { notifyWatchers, watchStore } from "./store-watchers.ts";
import type { StoreWatcher } from "./store-watchers.ts";
import { mapNameOf, maxBytesOf } from "./store-options.ts";
import type { ResolvedStoreOptions } from "./store-options.ts";

export class OpenStore {
  /** Ends the pending calls, and closes the node if the adapter created it. */
  readonly close: () => Promise<void>;
  readonly #node: HearsayNode;
  readonly #name: string;
  readonly #store: SharedStore;
  readonly #unwatchers = new Set<() => void>();
  #isClosed = false;

  /**
   * @throws HearsayError `ERR_OPTION` if the store is already open with a different `maxBytes`; the
   * errors of `node.map`
   */
  constructor(program: ProgramNode, kind: string, options: ResolvedStoreOptions) {
    const { node } = program;
    const { durable = false } = options;
    const maxBytes = maxBytesOf(options);
    const name = mapNameOf(kind, options.name, durable);
    const open = openRowsOf(node).get(name)?.settings;
    if (open !== undefined && open.maxBytes !== maxBytes) {
      const expected = `${open.maxBytes}, as in the open store "${options.name}", or another name`;
      throw optionError("maxBytes", expected, maxBytes);
    }
    const settings = { maxBytes, durable, checkEmpty: memoryTwinCheck(program, kind, options) };
    const store = new SharedStore(program, name, settings, (change) =>
      notifyWatchers(node, name, change),
    );
    this.#node = node;
    this.#name = name;
    this.#store = store;
    this.close = endWithNode(
      program,
      name,
      async () => {
        this.#isClosed = true;
        await store.endCalls();
        for (const unwatch of this.#unwatchers) unwatch();
        await store.close();
      },
      { hasWork: () => store.isWriting },
    );
  }

  /**
   * @throws HearsayError `ERR_STATE` after `close`, because a closed store would appear to be empty
   */
  get store(): SharedStore {
    if (!this.#isClosed) return this.#store;
    throw new HearsayError("ERR_STATE", `the store "${this.#name}" is closed: create a new one`);
  }

  /** Watches the store until the returned function is called, or until the adapter closes. */
  watch(watcher: StoreWatcher): () => void {
    const unwatch = watchStore(this.#node, this.#name, watcher);
    this.#unwatchers.add(unwatch);
    return () => {
      this.#unwatchers.delete(unwatch);
      unwatch();
    };
  }
}
