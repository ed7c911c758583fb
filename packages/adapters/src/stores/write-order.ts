/**
 * The rows of a store with their weights, in the order of their writes. That order is the same at
 * all instances.
 * @module
 */
import type { WriteId } from "./rows.ts";

export interface Weighed extends WriteId {
  readonly rowKey: string;
  /** The key of the value, or `undefined` for a piece. */
  readonly key: string | undefined;
  readonly weight: number;
}

export class WriteOrder {
  /** The sum of the weights. */
  bytes = 0;
  readonly #rows = new Map<string, Weighed>();
  /**
   * A sorted snapshot of the older half of the rows, with the oldest row last. New rows rarely
   * belong in this half, so it rarely needs to be sorted again.
   */
  #older: Weighed[] = [];

  get(rowKey: string): Weighed | undefined {
    return this.#rows.get(rowKey);
  }

  add(row: Weighed): void {
    this.delete(row.rowKey);
    this.#rows.set(row.rowKey, row);
    this.bytes += row.weight;
    const [youngest] = this.#older;
    if (youngest !== undefined && compare(row, youngest) <= 0) this.#older = [];
  }

  delete(rowKey: string): void {
    this.bytes -= this.#rows.get(rowKey)?.weight ?? 0;
    this.#rows.delete(rowKey);
  }

  oldest(): Weighed | undefined {
    for (let row = this.#older.at(-1); row !== undefined; row = this.#older.at(-1)) {
      if (this.#rows.get(row.rowKey) === row) return row;
      this.#older.pop();
    }
    const all = [...this.#rows.values()].sort(compare);
    this.#older = all.slice(0, Math.ceil(all.length / 2)).reverse();
    return all[0];
  }
}

function compare(a: Weighed, b: Weighed): number {
  return a.stamp - b.stamp || a.writer - b.writer || (a.rowKey < b.rowKey ? -1 : 1);
}
