/**
 * Tells the caches of a node that their second layer has refused a value. A cache ignores that
 * error, and would keep serving the old value.
 * @module
 */
import type { HearsayError, HearsayNode } from "hearsay";
import { ofNode } from "./store-watchers.ts";

export interface Refusal {
  /** The key in the store, with its namespace. */
  readonly key: string;
  readonly isDurable: boolean;
  /** Deletes the old value on all instances. Never rejects. */
  readonly drop: () => Promise<unknown>;
}

type RefusalListener = (refusal: Refusal) => Promise<unknown>;

/** Whether a store has rejected a write for lack of capacity. */
export function isRefusal(error: unknown): boolean {
  const { code } = error as HearsayError;
  return code === "ERR_MESSAGE_TOO_LARGE" || code === "ERR_QUEUE_FULL";
}

/** Returns the listeners for the Keyv stores that have this option `name`. */
export function refusalListeners(node: HearsayNode, name: string): Set<RefusalListener> {
  const byName = ofNode<Set<RefusalListener>>(node, "refusals");
  const listeners = byName.get(name) ?? new Set();
  byName.set(name, listeners);
  return listeners;
}
