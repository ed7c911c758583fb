/**
 * A subset of the keys of a `KeyTable` in insertion order, stored as a linked list of their slots.
 * A `Set` of a million strings would block the event loop whenever it grows or shrinks, and
 * whenever the garbage collector traces it.
 * @module
 */
import type { KeyTable } from "./key-table.ts";
import { NumberColumn } from "./number-column.ts";
import type { DeletedKeys } from "./row-table.ts";

/** A key must be in the table when it is added to this queue, and when it is deleted from it. */
export class SlotQueue implements DeletedKeys {
  size = 0;
  readonly #table: KeyTable;
  /** Slot 0 is the head of the circular list. */
  readonly #previous = new NumberColumn();
  readonly #next = new NumberColumn();

  constructor(table: KeyTable) {
    this.#table = table;
    this.#link(0, 0);
  }

  add(key: string): void {
    const slot = this.#table.find(key);
    if (this.#next.get(slot) !== undefined) return;
    this.#link(this.#previous.get(0) as number, slot);
    this.#link(slot, 0);
    this.size++;
  }

  delete(key: string): boolean {
    const slot = this.#table.find(key);
    const next = this.#next.get(slot);
    if (slot === 0 || next === undefined) return false;
    this.#link(this.#previous.get(slot) as number, next);
    this.#next.set(slot, undefined);
    this.size--;
    return true;
  }

  [Symbol.iterator](): Iterator<string> {
    return this.every(1);
  }

  /**
   * Yields every `distance`-th key, starting with the first. The caller may delete the key that it
   * has just received.
   */
  *every(distance: number): IterableIterator<string> {
    for (let i = 0, next = this.#next.get(0) as number; next !== 0; i++) {
      const slot = next;
      next = this.#next.get(slot) as number;
      if (i % distance === 0) yield this.#table.keyAt(slot);
    }
  }

  #link(slot: number, next: number): void {
    this.#next.set(slot, next);
    this.#previous.set(next, slot);
  }
}
