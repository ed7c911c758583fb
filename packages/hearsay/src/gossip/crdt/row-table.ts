/**
 * Where an `OrderedStore` keeps its rows: one for each key, in the order in which the keys arrived.
 * @module
 */
import type { Row } from "./delta-crdt.ts";

/** A `Map` is such a table. */
export interface RowTable<V> {
  readonly size: number;
  /** Where the store keeps its deleted keys. @default a `Set` */
  readonly deleted?: DeletedKeys;
  /** Two calls may return different objects for the same row. */
  get(key: string): Row<V> | undefined;
  prefetch?(rows: readonly Row<V>[]): void;
  set(key: string, row: Row<V>): void;
  delete(key: string): void;
  /** Iterates like a `Map`, also while the table changes. */
  values(): Iterable<Row<V>>;
}

/** The keys of tombstones, in the order in which they were added. A `Set` has this interface. */
export interface DeletedKeys extends Iterable<string> {
  readonly size: number;
  add(key: string): void;
  delete(key: string): boolean;
  /** Samples the keys without reading them all. */
  every?(distance: number): Iterable<string>;
}
