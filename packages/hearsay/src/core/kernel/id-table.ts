/**
 * A table of short-lived rows with increasing IDs, such as pending requests.
 *
 * A `Map` that gains and loses thousands of rows per second keeps reallocating, and its old hash
 * tables keep the rows alive, which causes garbage collection pauses. In this table, the low bits
 * of an ID select a slot in an array, and only colliding rows go into a `Map`.
 * @module
 */
import { LazyMap } from "./lazy-collections.ts";
import { stateClass } from "./saved.ts";

/** The number of slots that the first `set` allocates. It must be a power of two. */
const FIRST_SLOTS = 8;

export class IdTable<Row> {
  static {
    stateClass("IdTable", this);
  }

  private ids: number[] = [];
  private rows: (Row | undefined)[] = [];
  private readonly others = new LazyMap<number, Row>();
  private count = 0;

  get size(): number {
    return this.count;
  }

  get(id: number): Row | undefined {
    if (this.count === 0) return undefined;
    const slot = id & (this.ids.length - 1);
    const row = this.rows[slot];
    return row !== undefined && this.ids[slot] === id ? row : this.others.get(id);
  }

  has(id: number): boolean {
    return this.get(id) !== undefined;
  }

  set(id: number, row: Row): void {
    this.delete(id);
    if (2 * ++this.count > this.ids.length) this.grow();
    this.place(id, row);
  }

  /** Deletes a row, and returns whether it existed. */
  delete(id: number): boolean {
    if (this.count === 0) return false;
    const slot = id & (this.ids.length - 1);
    if (this.ids[slot] === id && this.rows[slot] !== undefined) this.rows[slot] = undefined;
    else if (this.others.size === 0 || !this.others.delete(id)) return false;
    this.count--;
    return true;
  }

  /** All rows, sorted by id. */
  entries(): [id: number, row: Row][] {
    const all = [...this.others];
    for (const [slot, row] of this.rows.entries()) {
      if (row !== undefined) all.push([this.ids[slot] as number, row]);
    }
    return all.sort(([a], [b]) => a - b);
  }

  keys(): number[] {
    return this.entries().map(([id]) => id);
  }

  values(): Row[] {
    return this.entries().map(([, row]) => row);
  }

  private place(id: number, row: Row): void {
    const slot = id & (this.ids.length - 1);
    if (this.rows[slot] !== undefined) return void this.others.set(id, row);
    this.ids[slot] = id;
    this.rows[slot] = row;
  }

  private grow(): void {
    const all = this.entries();
    this.ids = Array.from({ length: Math.max(FIRST_SLOTS, 2 * this.ids.length) }, () => 0);
    this.rows = this.ids.map(() => undefined);
    this.others.clear();
    for (const [id, row] of all) this.place(id, row);
  }
}
