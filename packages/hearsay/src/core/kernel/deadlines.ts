/**
 * A set of keyed deadlines that exposes the earliest as `next`. It is a binary heap with one row
 * per key.
 *
 * Components that wait for several things keep their timers here. Equal deadlines expire in the
 * order in which they were set, so runs are deterministic.
 * @module
 */
import { LazyMap } from "./lazy-collections.ts";
import { stateClass } from "./saved.ts";
import { NEVER } from "./time.ts";
import type { Instant } from "./time.ts";

interface Row<K> {
  readonly key: K;
  at: Instant;
  order: number;
  index: number;
}

/** Up to this size, searching the heap is faster than maintaining a `Map`. */
const SMALL_HEAP = 8;

export class Deadlines<K> {
  static {
    stateClass("Deadlines", this);
  }

  /** An index of the heap's rows by key. It is not created while the heap is small. */
  private rows: Map<K, Row<K>> | undefined;
  private readonly heap: Row<K>[] = [];
  private order = 0;

  /**
   * The earliest deadline, or `NEVER`. Callers must not change it. It is a field instead of a
   * getter, because every input reads it.
   */
  next: Instant = NEVER;

  /** Number of deadlines. */
  get size(): number {
    return this.heap.length;
  }

  /** When `key` is due, or `NEVER`. */
  get(key: K): Instant {
    return this.rowOf(key)?.at ?? NEVER;
  }

  /** Sets or moves the deadline of `key`. */
  set(key: K, at: Instant): void {
    let row = this.rowOf(key);
    if (row === undefined) {
      row = { key, at, order: this.order++, index: this.heap.length };
      this.heap.push(row);
      if (this.rows !== undefined) this.rows.set(key, row);
      else if (this.heap.length > SMALL_HEAP) {
        this.rows = new LazyMap();
        for (const one of this.heap) this.rows.set(one.key, one);
      }
    } else {
      row.at = at;
      row.order = this.order++;
    }
    this.sink(this.rise(row));
    this.next = (this.heap[0] as Row<K>).at;
  }

  /** Removes a deadline. Returns whether there was one. */
  delete(key: K): boolean {
    const row = this.rowOf(key);
    if (row === undefined) return false;
    if (this.heap.length === 1) this.rows = undefined;
    else this.rows?.delete(key);
    const last = this.heap.pop() as Row<K>;
    if (last !== row) {
      this.place(last, row.index);
      this.sink(this.rise(last));
    }
    this.next = this.heap[0]?.at ?? NEVER;
    return true;
  }

  /** All deadlines in order of expiry. Setting them in this order restores the heap. */
  entries(): [key: K, at: Instant][] {
    const rows = [...this.heap].sort((a, b) => (before(a, b) ? -1 : 1));
    return rows.map(({ key, at }) => [key, at]);
  }

  /** Removes and returns the earliest key that is due, or `undefined`. */
  takeDue(now: Instant): K | undefined {
    if (this.next > now || this.heap.length === 0) return undefined;
    const { key } = this.heap[0] as Row<K>;
    this.delete(key);
    return key;
  }

  private rowOf(key: K): Row<K> | undefined {
    if (this.rows !== undefined) return this.rows.get(key);
    for (const row of this.heap) if (row.key === key) return row;
    return undefined;
  }

  private rise(row: Row<K>): Row<K> {
    while (row.index > 0) {
      const parent = this.heap[(row.index - 1) >> 1] as Row<K>;
      if (!before(row, parent)) break;
      const index = parent.index;
      this.place(parent, row.index);
      this.place(row, index);
    }
    return row;
  }

  private sink(row: Row<K>): void {
    for (;;) {
      const left = this.heap[2 * row.index + 1];
      const right = this.heap[2 * row.index + 2];
      const min = left !== undefined && right !== undefined && before(right, left) ? right : left;
      if (min === undefined || !before(min, row)) return;
      const index = min.index;
      this.place(min, row.index);
      this.place(row, index);
    }
  }

  private place(row: Row<K>, index: number): void {
    this.heap[index] = row;
    row.index = index;
  }
}

function before<K>(a: Row<K>, b: Row<K>): boolean {
  return a.at < b.at || (a.at === b.at && a.order < b.order);
}
