/**
 * A table of one origin's publications, indexed by sequence number.
 *
 * The numbers are consecutive, so they index a ring buffer, which is faster than a `Map` at
 * thousands of messages a second. If the numbers are far apart, as with a faulty sender, the table
 * switches to a `Map`.
 * @module
 */
import { stateClass } from "../../core/kernel/index.ts";
interface Numbered {
  readonly number: number;
}

/** The initial size of the ring buffer, which must be a power of two. */
const MIN_SLOTS = 64;
/**
 * If the ring buffer would need more slots than this per entry, the table switches to a `Map`. This
 * bounds the wasted memory.
 */
const SPARSE_SLOTS = 8;

export class NumberTable<T extends Numbered> {
  static {
    stateClass("NumberTable", this);
  }

  /** The ring buffer, whose length is a power of two. */
  private slots: (T | undefined)[] = [];
  private sparse: Map<number, T> | undefined;
  size = 0;

  get(number: number): T | undefined {
    if (this.sparse !== undefined) return this.sparse.get(number);
    const entry = this.slots[number & (this.slots.length - 1)];
    return entry?.number === number ? entry : undefined;
  }

  set(entry: T): void {
    const { number } = entry;
    if (this.get(number) === undefined) this.size++;
    while (this.sparse === undefined && this.isTaken(number)) this.grow();
    if (this.sparse === undefined) this.slots[number & (this.slots.length - 1)] = entry;
    else this.sparse.set(number, entry);
  }

  delete(number: number): void {
    if (this.get(number) === undefined) return;
    this.size--;
    if (this.sparse === undefined) {
      this.slots[number & (this.slots.length - 1)] = undefined;
    } else this.sparse.delete(number);
  }

  /** Returns all entries, in no particular order. */
  values(): T[] {
    if (this.sparse !== undefined) return [...this.sparse.values()];
    return this.slots.filter((entry) => entry !== undefined);
  }

  private isTaken(number: number): boolean {
    if (this.slots.length === 0) return true;
    const entry = this.slots[number & (this.slots.length - 1)];
    return entry !== undefined && entry.number !== number;
  }

  private grow(): void {
    const all = this.values();
    const slots = Math.max(MIN_SLOTS, 2 * this.slots.length);
    if (slots > Math.max(MIN_SLOTS, SPARSE_SLOTS * (this.size + 1))) {
      this.sparse = new Map(all.map((entry) => [entry.number, entry]));
      this.slots = [];
      return;
    }
    this.slots = Array.from({ length: slots }, () => undefined);
    for (const entry of all) this.slots[entry.number & (slots - 1)] = entry;
  }
}
