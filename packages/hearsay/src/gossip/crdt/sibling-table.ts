/**
 * The rows of an `ORMap` by key, with indexes of the keys that are deleted, in conflict, or have
 * metadata to garbage-collect.
 * @module
 */
import type { RowObserver } from "./delta-crdt.ts";
import { stampMs } from "./hlc.ts";
import { LEAF_KEYS } from "./key-ranges.ts";
import { KeyTable, seededHash } from "./key-table.ts";
import { KEPT_AFTER } from "./replaced-writes.ts";
import { isGone } from "./siblings.ts";
import type { Sibling, SiblingRow } from "./siblings.ts";

/** The value in the index of a key that is not deleted. */
const PRESENT = new Uint8Array(0);

export class SiblingTable<V> {
  /** The rows of each key, latest first. */
  readonly rows: Map<string, readonly SiblingRow<V>[]> = new Map();
  /** The number of keys that have only tombstones. */
  deleted = 0;
  /** The keys that have more than one value. */
  readonly contested: Set<string> = new Set();
  /**
   * The keys that have metadata to garbage-collect. `oldestMs` is the earliest time at which any of
   * them can be due.
   */
  readonly prunable: Set<string> = new Set();
  oldestMs: number = Infinity;
  readonly #observer: RowObserver | undefined;
  readonly #replica: string;
  #index: KeyTable | undefined;

  constructor(replica: string, observer: RowObserver | undefined) {
    this.#replica = replica;
    this.#observer = observer;
  }

  /**
   * Returns an index of the keys of `rows` in the same order, in which only deleted keys lack a
   * value. A small table builds the index only on the first call.
   */
  index(): KeyTable {
    if (this.#index === undefined) {
      this.#index = new KeyTable(seededHash(this.#replica));
      for (const [key, rows] of this.rows) this.#index.set(key, isGone(rows) ? undefined : PRESENT);
    }
    return this.#index;
  }

  siblings(key: string): readonly SiblingRow<V>[] {
    return this.rows.get(key) ?? [];
  }

  /**
   * Removes due tombstones and long lists of replaced writes. Returns the number of removed
   * tombstones.
   */
  forgetWhere(isDue: (row: SiblingRow<V>) => boolean, keys?: Iterable<string>): number {
    let pruned = 0;
    if (keys === undefined) this.oldestMs = Infinity;
    for (const key of keys ?? Array.from(this.prunable)) {
      const left = this.siblings(key).flatMap((row): SiblingRow<V>[] => {
        if (!isDue(row)) return [row];
        const { after, value } = row.value as Sibling<V>;
        if (value === undefined) {
          this.#observer?.forgot?.(row);
          pruned++;
          return [];
        }
        return after.length > KEPT_AFTER ? [{ ...row, value: { after: [], value } }] : [row];
      });
      this.put(key, left);
    }
    return pruned;
  }

  put(key: string, siblings: readonly SiblingRow<V>[]): void {
    const known = this.rows.get(key);
    for (const row of known ?? []) if (!siblings.includes(row)) this.#observer?.removed(row);
    for (const row of siblings) if (known?.includes(row) !== true) this.#observer?.added(row);
    const wasGone = known !== undefined && isGone(known);
    if (wasGone) this.deleted--;
    // A deleted key that is set again moves to the end, so that iterators in progress find it.
    const isRevived = wasGone && !isGone(siblings);
    if (siblings.length === 0 || isRevived) {
      this.rows.delete(key);
      this.#index?.delete(key);
    }
    if (siblings.length > 0) {
      const index = this.rows.size < LEAF_KEYS ? this.#index : this.index();
      const isNowGone = isGone(siblings);
      if (known === undefined || isNowGone !== wasGone)
        index?.set(key, isNowGone ? undefined : PRESENT);
      this.rows.set(key, siblings);
      if (isNowGone) this.deleted++;
    }
    const values = siblings.reduce(
      (sum, { value }) => sum + (value?.value === undefined ? 0 : 1),
      0,
    );
    if (values > 1) this.contested.add(key);
    else this.contested.delete(key);
    this.prunable.delete(key);
    for (const row of siblings) {
      const { order, value, arrived = Infinity } = row;
      if (value?.value !== undefined && value.after.length <= KEPT_AFTER) continue;
      this.prunable.add(key);
      this.oldestMs = Math.min(this.oldestMs, stampMs(order), arrived);
    }
  }
}
