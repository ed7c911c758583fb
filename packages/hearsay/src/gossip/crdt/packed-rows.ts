/**
 * The rows of a last-writer-wins map of bytes, in a `KeyTable`. `Row` objects are created for each
 * read, and not retained.
 * @module
 */
import type { Row } from "./delta-crdt.ts";
import { KeyTable, seededHash } from "./key-table.ts";
import { NumberColumn } from "./number-column.ts";
import type { RowTable } from "./row-table.ts";
import { SlotQueue } from "./slot-queue.ts";

interface Writer {
  readonly replica: string;
  readonly tag: number;
  rows: number;
}

export class PackedRows implements RowTable<Uint8Array> {
  readonly table: KeyTable;
  readonly deleted: SlotQueue;
  /** The slot of the row that was most recently set or deleted. */
  changedSlot = 0;
  /**
   * The sequence number and the order of each slot, stored next to each other to share a cache
   * line.
   */
  readonly #versions = new NumberColumn();
  readonly #arrivals = new NumberColumn();
  /** The expiry time of each slot. It is negated for a disposable row, which saves a column. */
  readonly #expiries = new NumberColumn();
  /**
   * The replicas that have rows in the table, indexed by name and by the tag in their slots. Tag 0
   * is reserved for new slots.
   */
  readonly #writers = new Map<string, Writer>();
  readonly #tagged: (Writer | undefined)[] = [undefined];
  readonly #freeTags: number[] = [];
  /** The last lookup is cached, because a write looks up its key several times. */
  #lastKey: string | undefined;
  #lastHash = 0;
  #lastSlot = 0;
  #lastRow: Row<Uint8Array> | undefined;

  /** The name of the local replica seeds the hash function, because the name is random. */
  constructor(replica: string) {
    this.table = new KeyTable(seededHash(replica));
    this.deleted = new SlotQueue(this.table);
  }

  get size(): number {
    return this.table.size;
  }

  get(key: string): Row<Uint8Array> | undefined {
    const slot = this.#find(key);
    return slot === 0 ? undefined : (this.#lastRow ??= this.at(slot, key));
  }

  prefetch(rows: readonly Row<Uint8Array>[]): void {
    this.table.prefetch(rows);
  }

  at(slot: number, key: string = this.table.keyAt(slot)): Row<Uint8Array> {
    const { replica } = this.#tagged[this.table.tagAt(slot)] as Writer;
    const number = this.#versions.get(2 * slot) as number;
    const order = this.#versions.get(2 * slot + 1) as number;
    const value = this.table.valueAt(slot);
    const arrived = this.#arrivals.get(slot);
    const expires = this.#expiries.get(slot);
    if (expires !== undefined && expires < 0) {
      return { key, replica, number, order, value, arrived, expires: -expires, isDisposable: true };
    }
    return arrived === undefined && expires === undefined
      ? { key, replica, number, order, value }
      : { key, replica, number, order, value, arrived, expires };
  }

  set(key: string, row: Row<Uint8Array>): void {
    const known = this.#find(key);
    const slot = this.table.setFound(key, row.value, this.#lastHash, known);
    if (this.#tagged[this.table.tagAt(slot)]?.replica !== row.replica) {
      this.#releaseWriter(slot);
      const writer = this.#writers.get(row.replica) ?? this.#addWriter(row.replica);
      writer.rows++;
      this.table.setTag(slot, writer.tag);
    }
    this.#versions.set(2 * slot, row.number);
    this.#versions.set(2 * slot + 1, row.order);
    this.#arrivals.set(slot, row.arrived);
    const { expires, isDisposable } = row;
    this.#expiries.set(slot, isDisposable === true && expires !== undefined ? -expires : expires);
    this.changedSlot = this.#lastSlot = slot;
    this.#lastRow = undefined;
  }

  delete(key: string): void {
    this.changedSlot = this.table.delete(key);
    this.#releaseWriter(this.changedSlot);
    this.#lastKey = this.#lastRow = undefined;
  }

  *values(): IterableIterator<Row<Uint8Array>> {
    for (const slot of this.table.slots()) yield this.at(slot);
  }

  #find(key: string): number {
    if (key === this.#lastKey) return this.#lastSlot;
    this.#lastKey = key;
    this.#lastRow = undefined;
    this.#lastHash = this.table.hashOf(key);
    return (this.#lastSlot = this.table.findHashed(key, this.#lastHash));
  }

  #addWriter(replica: string): Writer {
    const writer = { replica, tag: this.#freeTags.pop() ?? this.#tagged.length, rows: 0 };
    this.#writers.set(replica, writer);
    this.#tagged[writer.tag] = writer;
    return writer;
  }

  #releaseWriter(slot: number): void {
    const writer = this.#tagged[this.table.tagAt(slot)];
    if (writer === undefined || --writer.rows > 0) return;
    this.#writers.delete(writer.replica);
    this.#tagged[writer.tag] = undefined;
    this.#freeTags.push(writer.tag);
  }
}
