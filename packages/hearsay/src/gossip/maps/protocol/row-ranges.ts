/**
 * Adapts a map for a range comparison: it exposes the rows in a fingerprint tree, and withholds
 * rows that the current peer would refuse.
 * @module
 */
import type { FingerprintTree, RangeStore, StoreTurn } from "../../anti-entropy/index.ts";
import { utf8Size } from "../../../core/codec/index.ts";
import type { Field } from "../../../core/codec/index.ts";
import type { Fingerprint } from "../../../core/kernel/index.ts";
import type { Row } from "../../crdt/index.ts";
import type { MapStore } from "./map-store.ts";
import { rowVersion } from "./row-index.ts";
import type { SizeLimits } from "./wire.ts";

export class RowRanges implements RangeStore<Row<unknown>> {
  readonly order: MapStore["table"];
  readonly field: Field<readonly Row<unknown>[]>;
  readonly compactField: Field<readonly Row<unknown>[]>;
  /**
   * The size limits that the peer sent in the message being answered. A larger row would make the
   * peer drop the whole answer.
   */
  peerLimits: SizeLimits | undefined;
  readonly #store: MapStore;
  #hasWithheld = false;

  constructor(store: MapStore) {
    this.#store = store;
    this.order = store.table;
    this.field = store.codec.viewedRows;
    this.compactField = store.codec.compactRows;
  }

  get tree(): FingerprintTree {
    return this.#store.index.tree;
  }

  get expectedItems(): number {
    return this.order === undefined ? 0 : this.#store.expectedRows;
  }

  at(slot: number): Row<unknown> {
    return this.#store.index.at(slot);
  }

  versionOf(row: Row<unknown>): Fingerprint {
    return rowVersion(row);
  }

  takeAll(rows: readonly Row<unknown>[], turn: StoreTurn): boolean {
    const gained = this.#store.takeRows(rows, turn);
    if (gained) this.#store.forgetting.missed();
    return gained;
  }

  withholds(row: Row<unknown>): boolean {
    if (this.peerLimits === undefined) return false;
    const { maxKeyBytes, maxValueBytes } = this.peerLimits;
    const valueBytes = this.#store.budget.lengthOf(row) ?? 0;
    const isTooLarge = valueBytes > maxValueBytes || utf8Size(row.key) > maxKeyBytes;
    this.#hasWithheld ||= isTooLarge;
    return isTooLarge;
  }

  /** Whether a row was withheld since the last call. */
  takeWithheld(): boolean {
    const hasWithheld = this.#hasWithheld;
    this.#hasWithheld = false;
    return hasWithheld;
  }
}
