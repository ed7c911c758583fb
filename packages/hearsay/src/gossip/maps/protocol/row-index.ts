/**
 * Indexes the rows of a map in a tree of fingerprints, so that two replicas can quickly find where
 * they differ.
 *
 *     row ──▶ position: hash of its key          fingerprint: hash of key, replica and number
 *
 * Two replicas are equal if all of their rows have the same fingerprints. Tombstones count as rows.
 * @module
 */
import { FingerprintTree, HASHER, NO_SLOT } from "../../anti-entropy/index.ts";
import type { Fingerprint } from "../../anti-entropy/index.ts";
import type { PackedRows, Row, RowObserver } from "../../crdt/index.ts";

/**
 * This depth holds a million rows with eight rows per leaf. Adding another level would block the
 * event loop for more than 20 ms.
 */
const DEEPEST_LEVEL = 17;

/**
 * Rows are added to the tree in batches of this size, so that a single write does not wait for the
 * tree. A batch takes a few microseconds.
 */
const BATCH_ROWS = 32;
const NO_ROWS = /* @__PURE__ */ new Uint32Array(0);

export class RowIndex implements RowObserver {
  readonly #tree = new FingerprintTree(DEEPEST_LEVEL);
  /** The arguments of `FingerprintTree.add`, for each new row. */
  #added = NO_ROWS;
  #addedCount = 0;
  readonly #replaced: (readonly [slot: number, row: Row<unknown>])[] = [];
  /**
   * Packed rows have slots, and the tree uses the same slots. This class assigns slots to other
   * rows.
   */
  readonly #packed: PackedRows | undefined;
  readonly #rows: (Row<unknown> | undefined)[] = [];
  readonly #free: number[] = [];

  /** @internal */
  constructor(packed?: PackedRows) {
    this.#packed = packed;
  }

  /** The tree with all pending rows added. It is up to date until the map changes again. */
  get tree(): FingerprintTree {
    this.#catchUp();
    return this.#tree;
  }

  added(row: Row<unknown>): void {
    const slot = this.#packed?.changedSlot ?? this.#free.pop() ?? this.#rows.length;
    if (this.#packed === undefined) this.#rows[slot] = row;
    const hash = hashOfKey(row);
    if (this.#added === NO_ROWS) this.#added = new Uint32Array(4 * BATCH_ROWS);
    const added = this.#added;
    const at = 4 * this.#addedCount;
    added[at] = slot;
    added[at + 1] = hash.high;
    withWrite(hash, row);
    added[at + 2] = hash.high;
    added[at + 3] = hash.low;
    if (++this.#addedCount === BATCH_ROWS) this.#addBatch();
  }

  removed(row: Row<unknown>): void {
    const slot = this.#slotOf(row);
    if (slot === NO_SLOT) return;
    this.tree.delete(slot);
    if (this.#packed !== undefined) return;
    this.#rows[slot] = undefined;
    this.#free.push(slot);
  }

  replaced(old: Row<unknown>, row: Row<unknown>): void {
    const slot = this.#slotOf(old);
    if (slot === NO_SLOT) return this.added(row);
    if (this.#packed === undefined) this.#rows[slot] = row;
    if (this.#replaced.push([slot, row]) === BATCH_ROWS) this.#catchUp();
  }

  at(slot: number): Row<unknown> {
    return this.#packed?.at(slot) ?? (this.#rows[slot] as Row<unknown>);
  }

  #addBatch(): void {
    if (this.#addedCount === 0) return;
    this.#tree.addAll(this.#added, this.#addedCount);
    this.#addedCount = 0;
  }

  #catchUp(): void {
    this.#addBatch();
    if (this.#replaced.length === 0) return;
    for (const [slot, row] of this.#replaced.splice(0)) {
      const { high, low } = rowVersion(row);
      this.#tree.change(slot, high, low);
    }
  }

  /** Returns the slot of the row that has just been removed or replaced. */
  #slotOf(row: Row<unknown>): number {
    if (this.#packed !== undefined) return this.#packed.changedSlot;
    this.#addBatch();
    const tree = this.#tree;
    let slot = tree.firstNear(hashOfKey(row).high);
    while (slot !== NO_SLOT && this.#rows[slot] !== row) slot = tree.nextNear(slot);
    return slot;
  }
}

/**
 * Identifies a row on every node regardless of its contents, because a replica never reuses a
 * sequence number.
 */
export function rowVersion(row: Row<unknown>): Fingerprint {
  return withWrite(hashOfKey(row), row).end();
}

/** Hashes a row's key. The `high` word of the hash is the row's position. */
function hashOfKey({ key }: Row<unknown>): typeof HASHER {
  return HASHER.begin(3).text(key);
}

function withWrite(hash: typeof HASHER, { replica, number, expires }: Row<unknown>): typeof HASHER {
  hash.text(replica).number(number);
  return expires === undefined ? hash : hash.number(expires);
}
