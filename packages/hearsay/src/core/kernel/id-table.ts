/**
 * A table of short-lived rows with increasing ids, such as pending requests.
 *
 * A `Map` that gains and loses thousands of rows a second keeps reallocating, and its old tables
 * keep the rows alive. That causes pauses of the garbage collector. Here the low bits of an id
 * select a slot; only collisions go to a `Map`.
 * @module
 */
import { LazyMap } from "./lazy-collections.ts";
import { stateClass } from "./saved.ts";

/** Slots after the first `set`. It must be a power of two. */
const FIRST_SLOTS = 8;

/** @internal */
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

  /** Returns whether there was such a row. */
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
