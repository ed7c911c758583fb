/**
 * The watchers of a node's stores, indexed by store name. A watcher may be registered before its
 * store is opened, and the store may never be opened.
 * @module
 */
import type { HearsayNode } from "hearsay";
import { callListener } from "../node/calls.ts";
import type { StoreChange } from "./store-rows.ts";

export type StoreWatcher = (change: StoreChange) => unknown;

/**
 * Returns a per-node registry that is indexed by store name. The registry is global, because
 * bundlers such as that of Next.js load this module several times in one process.
 */
export function ofNode<T>(
  node: HearsayNode,
  what: "rows" | "watchers" | "memory twins" | "refusals",
): Map<string, T> {
  const global = globalThis as Record<symbol, WeakMap<HearsayNode, Map<string, T>> | undefined>;
  const byNode = (global[Symbol.for(`@hearsay/adapters ${what} 1`)] ??= new WeakMap());
  const byName = byNode.get(node) ?? new Map<string, T>();
  byNode.set(node, byName);
  return byName;
}

/** Watches a store until the returned function is called. */
export function watchStore(node: HearsayNode, name: string, watcher: StoreWatcher): () => void {
  const all = ofNode<readonly StoreWatcher[]>(node, "watchers");
  all.set(name, [...(all.get(name) ?? []), watcher]);
  return () => {
    const left = all.get(name)?.filter((one) => one !== watcher) ?? [];
    if (left.length === 0) all.delete(name);
    else all.set(name, left);
  };
}

export function notifyWatchers(node: HearsayNode, name: string, change: StoreChange): void {
  for (const watcher of ofNode<readonly StoreWatcher[]>(node, "watchers").get(name) ?? []) {
    void callListener(node, "a watcher of a store", () => watcher(change));
  }
}
