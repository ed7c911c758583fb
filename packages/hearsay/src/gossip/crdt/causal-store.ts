/**
 * The store behind observed-remove sets and multi-value registers. Each key has one row for each
 * concurrent write.
 *
 *     local   rows {a1, a2, b1}   seen a1-2 b1
 *     remote  rows {a1, b2}       seen a1-2 b1-2
 *
 *     joined  a1       kept, because both replicas have it
 *             a2, b1   removed, because the remote replica has seen them and has no rows for them
 *             b2       added, because the local replica has not seen it
 *
 * A removal leaves no tombstone: a dot that has been seen and has no row counts as removed, so
 * removed rows never reappear.
 *
 * A causal context that contains a write's dot must also contain every dot that the write removed.
 * Otherwise two replicas could have equal contexts and different values. No replica remembers which
 * dots a row replaced. So if a delta replaces a row that had itself replaced other rows, the delta
 * reports all removed dots. Removed dots are adjacent, so they need few ranges.
 * @see docs/protocols/crdts.md
 * @module
 */
import type { Delta, RefusalReason, Row } from "./delta-crdt.ts";
import { DeltaStore } from "./delta-store.ts";
import { DotSet } from "./dots.ts";

/**
 * The number of concurrent values of one key, which is enough for one value from each node of a
 * large cluster. Further values are refused (`tooManyEntries`).
 */
const MAX_SIBLINGS = 1024;

/** The return type of `Map.keys()`. Compilers before TypeScript 5.6 do not know `MapIterator`. */
export type KeyIterator = ReturnType<Map<string, unknown>["keys"]>;

export abstract class CausalStore<V> extends DeltaStore<V> {
  readonly #rows = new Map<string, readonly Row<V>[]>();
  /** The row of each live dot, so that a removal can find the row by its dot. */
  readonly #live = new Map<string, Map<number, Row<V>>>();
  #liveCount = 0;
  /** The dots that have been seen and have no row. */
  readonly #gone = new DotSet();

  protected get entryCount(): number {
    return this.#rows.size;
  }

  protected keys(): KeyIterator {
    return this.#rows.keys();
  }

  protected siblings(key: string): readonly Row<V>[] {
    return this.#rows.get(key) ?? [];
  }

  rowsAt(key: string): readonly Row<V>[] {
    return this.siblings(key);
  }

  protected holds(key: string): boolean {
    return this.#rows.has(key);
  }

  protected *rows(): Iterable<Row<V>> {
    for (const siblings of this.#rows.values()) yield* siblings;
  }

  /**
   * The context of a complete delta has all seen dots, except those of rows that both replicas
   * have.
   */
  protected override told(theirs: DotSet): DotSet {
    const deltaContext = this.seen.minus(theirs);
    deltaContext.addAll(this.#gone);
    return deltaContext;
  }

  protected override toldOfSome(rows: readonly Row<V>[]): DotSet {
    const deltaContext = DotSet.of(rows);
    deltaContext.addAll(this.#gone);
    return deltaContext;
  }

  protected override toldWithout(refused: readonly Row<V>[], claimed: DotSet): DotSet {
    return claimed.minus(DotSet.of(refused));
  }

  /** Replaces all rows that this replica has for the key with one new row. */
  protected replace(key: string, value: V): Delta<V> {
    const siblings = this.siblings(key);
    return this.mutate(key, siblings.length === 0 ? 0 : 1, value, this.#superseded(siblings));
  }

  protected remove(key: string): Delta<V> {
    return this.mutate(key, 1, undefined, this.#superseded(this.siblings(key)), false);
  }

  #superseded(siblings: readonly Row<V>[]): DotSet {
    const haveSuperseded = siblings.some(({ order }) => order > 0);
    return haveSuperseded ? this.toldOfSome(siblings) : DotSet.of(siblings);
  }

  protected override refusal({ key, value, order }: Row<V>): RefusalReason | undefined {
    if (value === undefined || order > 1) return "illFormed";
    return this.siblings(key).length < MAX_SIBLINGS ? undefined : "tooManyEntries";
  }

  protected join(
    fresh: readonly Row<V>[],
    deltaContext: DotSet,
    listed: readonly Row<V>[],
  ): string[] {
    const changed = new Set<string>();
    const kept = new Set<Row<V>>();
    for (const { replica, number } of listed) {
      const row = this.#live.get(replica)?.get(number);
      if (row !== undefined) kept.add(row);
    }
    for (const row of this.#among(deltaContext)) {
      if (kept.has(row)) continue;
      this.#drop(row);
      changed.add(row.key);
    }
    this.#gone.addAll(deltaContext.minus(DotSet.of([...fresh, ...kept])));
    for (const row of fresh) {
      const numbers = this.#live.get(row.replica) ?? new Map<number, Row<V>>();
      // Only a faulty or malicious replica uses a dot twice.
      if (numbers.has(row.number)) continue;
      this.#live.set(row.replica, numbers.set(row.number, row));
      this.#rows.set(row.key, [...this.siblings(row.key), row].sort(byDot));
      this.observer?.added(row);
      this.#liveCount++;
      changed.add(row.key);
    }
    return [...changed];
  }

  /**
   * Returns the rows whose dots are in the set. It iterates over the rows or over the set,
   * whichever is smaller.
   */
  #among(deltaContext: DotSet): Row<V>[] {
    if (deltaContext.size > this.#liveCount) {
      return [...this.rows()].filter((row) => deltaContext.has(row.replica, row.number));
    }
    return [...deltaContext].flatMap(
      ({ replica, number }) => this.#live.get(replica)?.get(number) ?? [],
    );
  }

  #drop(row: Row<V>): void {
    const numbers = this.#live.get(row.replica);
    numbers?.delete(row.number);
    if (numbers?.size === 0) this.#live.delete(row.replica);
    this.#liveCount--;
    this.observer?.removed(row);
    const left = this.siblings(row.key).filter((other) => other !== row);
    if (left.length === 0) this.#rows.delete(row.key);
    else this.#rows.set(row.key, left);
  }
}

/** Sorts rows in the same order on every replica. */
function byDot(a: Row<unknown>, b: Row<unknown>): number {
  if (a.replica !== b.replica) return a.replica < b.replica ? -1 : 1;
  return a.number - b.number;
}
