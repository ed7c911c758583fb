/**
 * Sends a large store to a nearly empty peer, in the order in which the items were inserted. If the
 * items were sent in the order of their positions, each item would miss the sender's CPU cache, and
 * would fragment the receiver's set of seen writes.
 *
 *     ◀── have, have, … have       few versions, in adjacent ranges that cover almost all positions
 *     entries ──▶  entries ──▶     all other items of these ranges
 *
 * The receiver does not depend on the order, because a pipeline guarantees nothing about a range
 * until the pipeline is complete.
 * @see docs/protocols/anti-entropy.md#first-copies
 * @module
 */
import { stateClass } from "../../core/kernel/index.ts";
import { POSITIONS } from "./fingerprint-tree.ts";
import type { FingerprintTree } from "./fingerprint-tree.ts";
import { LISTED_VERSION_BYTES, readVersions, versionKey } from "./range-wire.ts";
import type { Range, RangeVersions } from "./range-wire.ts";

/**
 * A cursor in the insertion order. Unlike a slot, it stays valid when the table changes or is
 * restored.
 */
export interface TablePlace {
  readonly key: string;
  readonly previousKey: string | undefined;
  readonly serial: number;
}

/** The slots of a store in insertion order. An item either keeps its place or moves to the end. */
export interface TableOrder {
  /**
   * Visits slots until `visit` returns false, and returns the cursor of that slot. Returns
   * `undefined` after the last slot.
   */
  walk(from: TablePlace | undefined, visit: (slot: number) => boolean): TablePlace | undefined;
}

/** A store with up to this many items fits the CPU cache, so the order does not matter. */
export const LARGE_STORE_ITEMS = 16_384;
/**
 * A peer with at most this many items counts as nearly empty. The versions of that many items fit
 * in one message.
 */
export const FEW_ITEMS = 768;
/**
 * The ranges must cover this many positions, because visiting items outside them is wasted work.
 */
const MIN_WIDTH = (15 / 16) * POSITIONS;

export class TableCopy {
  static {
    stateClass("TableCopy", this);
  }

  /** The peer's version lists, to which this copy is the response. */
  readonly lists: readonly RangeVersions[];
  /** The lists that may still contain versions that this node lacks. */
  readonly unchecked: RangeVersions[];
  private readonly range: Range;
  private readonly theirs: Set<number>;
  private place: TablePlace | undefined = undefined;
  private visitsLeft: number;

  /** Creates a copy in response to these lists, if they request almost all of a large store. */
  static of(lists: readonly RangeVersions[], items: number): TableCopy | undefined {
    const from = lists[0]?.from;
    if (from === undefined || items <= LARGE_STORE_ITEMS) return undefined;
    let [end, listed] = [from, 0];
    for (const list of lists) {
      if (list.from !== end) return undefined;
      end = list.last + 1;
      listed += (list.versions?.length ?? 0) / LISTED_VERSION_BYTES;
    }
    if (end - from < MIN_WIDTH || listed > FEW_ITEMS) return undefined;
    return new TableCopy({ from, last: end - 1 }, lists, items);
  }

  private constructor(range: Range, lists: readonly RangeVersions[], items: number) {
    this.range = range;
    this.lists = lists;
    this.unchecked = lists.filter(({ versions }) => (versions?.length ?? 0) > 0);
    this.theirs = new Set(lists.flatMap((list) => [...readVersions(list).keys()]));
    this.visitsLeft = 2 * items;
  }

  /**
   * Whether the copy has used up its visits. The copy follows items that move to the end, so
   * without a limit it would never finish if the writers are faster.
   */
  get isOutrun(): boolean {
    return this.visitsLeft <= 0;
  }

  /** Adds the next items to an answer. Returns whether more items follow. */
  fill(answer: { give(slot: number): boolean }, order: TableOrder, tree: FingerprintTree): boolean {
    this.place = order.walk(this.place, (slot) => {
      if (this.isWanted(slot, tree) && !answer.give(slot)) return false;
      this.visitsLeft--;
      return true;
    });
    return this.place !== undefined;
  }

  private isWanted(slot: number, tree: FingerprintTree): boolean {
    const { range, theirs } = this;
    const position = tree.positionOf(slot);
    if (position < range.from || position > range.last) return false;
    return theirs.size === 0 || !theirs.has(versionKey(tree.highOf(slot), tree.lowOf(slot)));
  }
}
