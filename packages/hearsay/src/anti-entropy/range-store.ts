/**
 * What a comparison by ranges needs of a store: its items in a tree of fingerprints.
 *
 *     item ──▶ slot      tree: position, fingerprint of each slot      field: how items travel
 *
 * @module
 */
import type { Field } from "../codec/index.ts";
import type { FingerprintTree } from "./fingerprint-tree.ts";
import type { Fingerprint } from "./fingerprint.ts";
import type { StoreTurn } from "./store.ts";

export interface RangeStore<E> {
  /** The positions and fingerprints of all items, by slot. */
  readonly tree: FingerprintTree;
  /** Items on the wire. */
  readonly field: Field<readonly E[]>;
  /** The item of a slot. */
  at(slot: number): E;
  /** The fingerprint of an item, the same at every node. */
  versionOf(item: E): Fingerprint;
  /** Merges newer entries. Returns whether there were any. */
  takeAll(items: readonly E[], turn: StoreTurn): boolean;
}
