/**
 * The store behind counters, grow-only sets and last-writer-wins types. Each key keeps only its
 * greatest row.
 *
 * Rows are compared by `order`, then by `replica`, and then by `number`, which gives the same total
 * order on every replica. The `order` of a last-writer-wins row is its timestamp (`hlc.ts`).
 *
 * A row replaces all smaller rows, regardless of causality, so a delta needs only the dots that the
 * other replica lacks. A deleted key stays as a tombstone until all replicas have seen the
 * deletion. No replica can then write a smaller row, and the tombstone is removed. `floor` tells
 * replicas that join later the highest order that was removed.
 * @module
 */
import { addsExpiry, mayOutlive } from "./delta-crdt.ts";
import type { Delta, Row } from "./delta-crdt.ts";
import { DeltaStore } from "./delta-store.ts";
import type { CrdtOptions, RowRest, RowsOutcome } from "./delta-store.ts";
import { DotSet, runsOf } from "./dots.ts";
import type { DotRuns } from "./dots.ts";
import type { DeletedKeys, RowTable } from "./row-table.ts";

export abstract class OrderedStore<V> extends DeltaStore<V> {
  readonly #rows: RowTable<V>;
  /** The keys whose row is a tombstone. */
  readonly #deleted: DeletedKeys;

  constructor(options: CrdtOptions) {
    super(options);
    this.#rows = this.createTable();
    this.#deleted = this.#rows.deleted ?? new Set();
  }

  /** @internal */
  get table(): RowTable<V> {
    return this.#rows;
  }

  /**
   * @internal The constructor calls this method before the fields of a subclass are initialized.
   */
  protected createTable(): RowTable<V> {
    return new Map<string, Row<V>>();
  }

  /** The number of tombstones. */
  get tombstones(): number {
    return this.#deleted.size;
  }

  /**
   * Garbage-collects the tombstones that all replicas have seen, except those whose stamp is
   * `before` or later.
   */
  override prune(stable: DotRuns, before: number = Infinity): number {
    if (this.#deleted.size === 0) return 0;
    const dots = DotSet.from(stable);
    return this.forgetWhere(this.#deleted, ({ replica, number, order }) => {
      return order < before && dots.has(replica, number);
    });
  }

  /**
   * Merges individual rows; for each key, the greater row wins. `context` has the writes that the
   * sender has seen, if it sends them.
   */
  mergeRows(rows: readonly Row<V>[], wallMs: number, context: DotRuns = []): RowsOutcome<V> {
    return this.takeRows(rows, wallMs, context);
  }

  rowsAt(key: string): readonly Row<V>[] {
    const row = this.#rows.get(key);
    return row === undefined ? [] : [row];
  }

  /** Whether this replica has the row, or a row that has replaced it. */
  covers(row: Row<V>): boolean {
    const known = this.#rows.get(row.key);
    return known !== undefined && !isGreater(row, known);
  }

  /** Whether a row would replace a local value. */
  replaces(row: Row<V>): boolean {
    return this.hasValue(row.key) && !this.covers(row);
  }

  /** Returns the stored rows that the given row would replace. */
  replacedBy(row: Row<V>): readonly Row<V>[] {
    return this.covers(row) ? [] : this.rowsAt(row.key);
  }

  /** Turns an expired row into a deletion. Returns whether the row had a value. */
  expire(row: Row<V>): boolean {
    const known = this.#rows.get(row.key);
    if (known?.value === undefined || isGreater(row, known) || isGreater(known, row)) return false;
    const gone = this.asExpired(known);
    this.#rows.set(row.key, gone);
    this.#deleted.add(row.key);
    this.observer?.removed(known);
    this.observer?.added(gone);
    return true;
  }

  /**
   * @internal Replaces a stored tombstone with a copy that has different arrival or expiry times.
   */
  reviseTombstone(known: Row<V>, row: Row<V>): void {
    this.#rows.set(row.key, row);
    this.#notifyReplaced(known, row);
  }

  /** Returns the row as it is after its value has expired. */
  asExpired(row: Row<V>): Row<V> {
    return { ...row, value: undefined };
  }

  /**
   * @internal Removes a row as if it had never been stored, except that its write still counts as
   * seen.
   */
  discard(row: Row<V>): void {
    this.#deleted.delete(row.key);
    this.#rows.delete(row.key);
    this.replaced(row, undefined);
    this.observer?.removed(row);
  }

  /** Garbage-collects those rows of `keys` that are due, and returns their number. */
  protected forgetWhere(keys: Iterable<string>, isDue: (row: Row<V>) => boolean): number {
    let forgotten = 0;
    for (const key of keys) {
      const row = this.#rows.get(key);
      if (row === undefined || !isDue(row)) continue;
      this.discard(row);
      this.observer?.forgot?.(row);
      this.floor = Math.max(this.floor, row.order);
      forgotten++;
    }
    return forgotten;
  }

  protected deletedKeys(): DeletedKeys {
    return this.#deleted;
  }

  protected get entryCount(): number {
    return this.#rows.size;
  }

  protected override get deletionCount(): number {
    return this.#deleted.size;
  }

  protected override hasValue(key: string): boolean {
    return this.#rows.get(key)?.value !== undefined;
  }

  protected rows(): Iterable<Row<V>> {
    return this.#rows.values();
  }

  protected row(key: string): Row<V> | undefined {
    return this.#rows.get(key);
  }

  protected holds(key: string): boolean {
    return this.#rows.get(key) !== undefined;
  }

  /**
   * Called when a key's row is added, replaced or removed. An absent old or new row is `undefined`.
   */
  protected replaced(_known: Row<V> | undefined, _row: Row<V> | undefined): void {}

  protected write(key: string, order: number, value: V | undefined, rest?: RowRest): Delta<V> {
    const { floor } = this;
    const known = this.#rows.get(key);
    const row = this.rowToWrite(key, order, value, true, rest);
    this.#take(row);
    this.seen.add(row.replica, row.number);
    return { context: runsOf(row, known), rows: [row], floor };
  }

  protected join(fresh: readonly Row<V>[]): string[] {
    const only = fresh.length === 1 ? fresh[0] : undefined;
    if (only !== undefined) return this.#take(only) ? [only.key] : [];
    const before = this.#rows.size;
    this.#rows.prefetch?.(fresh);
    const changed: string[] = [];
    for (const row of fresh) if (this.#take(row)) changed.push(row.key);
    // If each row has added a key, no key is listed twice.
    return this.#rows.size - before === changed.length ? changed : [...new Set(changed)];
  }

  /** Stores a row if its key has no row or a smaller row. Returns whether the row was stored. */
  #take(row: Row<V>): boolean {
    const known = this.#rows.get(row.key);
    if (known === undefined || isGreater(row, known)) {
      this.#put(known, known === undefined ? row : hiding(row, known));
      return true;
    }
    const kept = hiding(known, row);
    if (kept !== known) this.#put(known, kept);
    return false;
  }

  #put(known: Row<V> | undefined, row: Row<V>): void {
    const { key } = row;
    this.#rows.set(key, row);
    this.replaced(known, row);
    if (row.value === undefined) this.#deleted.add(key);
    else if (known !== undefined && known.value === undefined) this.#deleted.delete(key);
    if (known === undefined) this.observer?.added(row);
    else this.#notifyReplaced(known, row);
  }

  #notifyReplaced(known: Row<V>, row: Row<V>): void {
    const { observer } = this;
    if (observer?.replaced !== undefined) return observer.replaced(known, row);
    observer?.removed(known);
    observer?.added(row);
  }
}

/**
 * Returns the winning row. The winner needs a tombstone after it expires if the loser outlives it,
 * because the winner's writer may not have seen the loser.
 */
function hiding<V>(winner: Row<V>, loser: Row<V>): Row<V> {
  const needsTombstone = winner.isDisposable === true && mayOutlive(loser, winner.expires);
  return needsTombstone ? { ...winner, isDisposable: undefined } : winner;
}

function isGreater(a: Row<unknown>, b: Row<unknown>): boolean {
  if (a.order !== b.order) return a.order > b.order;
  if (a.replica !== b.replica) return a.replica > b.replica;
  if (a.number !== b.number) return a.number > b.number;
  return addsExpiry(a, b);
}
