/**
 * Where an `OrderedStore` keeps its rows: one for each key, in the order in which the keys arrived.
 * @module
 */
import type { Row } from "./delta-crdt.ts";

/** A `Map` is such a table. */
export interface RowTable<V> {
  readonly size: number;
  /** Two calls may return different objects for the same row. */
  get(key: string): Row<V> | undefined;
  prefetch?(rows: readonly Row<V>[]): void;
  set(key: string, row: Row<V>): void;
  delete(key: string): void;
  /** Iterates like a `Map`, also while the table changes. */
  values(): Iterable<Row<V>>;
}
