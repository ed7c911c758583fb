/**
 * The table in which an `OrderedStore` keeps its rows: one row per key, in insertion order.
 * @module
 */
import type { Row } from "./delta-crdt.ts";

/** A table of rows by key. A `Map` implements this interface. */
export interface RowTable<V> {
  readonly size: number;
  /** The collection in which the store keeps its deleted keys. @default a `Set` */
  readonly deleted?: DeletedKeys;
  /** Two calls may return different objects for the same row. */
  get(key: string): Row<V> | undefined;
  prefetch?(rows: readonly Row<V>[]): void;
  set(key: string, row: Row<V>): void;
  delete(key: string): void;
  /** Returns all rows. Like a `Map` iterator, the iterator stays valid while the table changes. */
  values(): Iterable<Row<V>>;
}

/**
 * The keys of tombstones, in the order in which they were added. A `Set` implements this interface.
 */
export interface DeletedKeys extends Iterable<string> {
  readonly size: number;
  add(key: string): void;
  delete(key: string): boolean;
  /** Samples the keys without reading them all. */
  every?(distance: number): Iterable<string>;
}
