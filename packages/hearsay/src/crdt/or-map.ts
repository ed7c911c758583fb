/**
 * The observed-remove map: concurrent writes of a key all stay, and a write replaces only values
 * that its writer had seen.
 *
 *     ann  sets x = 1                     a1        after ―
 *     bob  has seen it, deletes x         b1  gone  after a1            takes away a1
 *     cee  has seen a1, sets x = 2        c1        after a1            takes away a1, knows nothing of b1: stays
 *     dot  has seen both, sets x = 3      d1        after a1 b1 c1      takes away both
 *
 * Each write lists what its writer had seen of that key, as the greatest number of each replica: a
 * dotted version vector (Preguiça, Baquero, Almeida, Fonte and Gonçalves 2012). It replaces exactly
 * that. So a delta needs no information about other keys, is as large as its rows, and may come in
 * any order. A deletion is a row without a value, until all replicas have seen it.
 *
 * Here the clock only orders several values of a key. It also protects against liars: a writer that
 * had seen a write has a later stamp, so a row never replaces rows with later stamps, whatever it
 * claims to have seen.
 * @see docs/protocols/crdts.md
 * @module
 */
import { int, list, optional, record, text } from "../codec/index.ts";
import { HearsayError } from "../kernel/index.ts";
import { NO_DELTA } from "./delta-crdt.ts";
import type { Delta, MergeOutcome, RefusalReason, Row } from "./delta-crdt.ts";
import { DeltaStore } from "./delta-store.ts";
import type { RowsOutcome } from "./delta-store.ts";
import { DotSet } from "./dots.ts";
import type { Dot, DotRuns } from "./dots.ts";
import { LAST_STAMP, latestStamp, middleAge, stampMs, stampOf, timesOf } from "./hlc.ts";
import type { HybridClock } from "./hlc.ts";
import { MAX_LEAP } from "./limits.ts";
import type { LWWOptions } from "./lww-map.ts";
import {
  allReplaced,
  isAscending,
  KEPT_AFTER,
  MAX_RECENT_AFTER,
  numberOf,
  recentlyReplaced,
} from "./replaced-writes.ts";
import type { ReplacedWrite } from "./replaced-writes.ts";
import { ValueGuard } from "./values.ts";
import type { ValueField } from "./values.ts";

/** What one write has put at a key. */
export interface Sibling<V> {
  /** What its writer had seen there: of each replica the greatest number; ascending by replica. */
  readonly after: readonly ReplacedWrite[];
  /** `undefined` says that the key is deleted. */
  readonly value: V | undefined;
}

type SiblingRow<V> = Row<Sibling<V>>;

/**
 * Concurrent values of one key of an `ORMap`. More are refused (`tooManyEntries`) until a node that
 * has seen them sets the key.
 */
const MAX_SIBLINGS = 256;
/**
 * Replicas named in a write of an `ORMap`. A write that needs more is refused with
 * `ERR_QUEUE_FULL`, or invalid if received (`tooMany`). Most replicas are forgotten when all nodes
 * have seen their writes.
 */
const MAX_AFTER = 4096;
/** Bytes of a replica's name in a row of an `ORMap`. Longer ones are invalid (`tooLarge`). */
const MAX_REPLICA_BYTES = 65_535;

/** The field that siblings with such values travel in: `[[[replica, number, at], …], value or nil]`. */
export function siblingField<V>(value: ValueField<V>): ValueField<Sibling<V>> {
  const dot = record<ReplacedWrite>(
    {
      replica: text(MAX_REPLICA_BYTES),
      number: int(1, Number.MAX_SAFE_INTEGER),
      at: optional(int(0, Math.ceil(stampMs(LAST_STAMP) / 1000))),
    },
    1,
  );
  return (maxBytes) => {
    return record<Sibling<V>>({ after: list(dot, MAX_AFTER), value: optional(value(maxBytes)) });
  };
}

export class ORMap<V> extends DeltaStore<Sibling<V>> {
  readonly clock: HybridClock;
  readonly #guard: ValueGuard<V>;
  /** Of each key, the latest first. */
  readonly #rows = new Map<string, readonly SiblingRow<V>[]>();
  #deleted = 0;
  /** Keys with more than one value. */
  readonly #contested = new Set<string>();
  /** Keys at which something can be forgotten some day, and the earliest time among them. */
  readonly #prunable = new Set<string>();
  #oldestMs = Infinity;
  /** Rows of each key in the delta that is being merged. */
  readonly #arriving = new Map<string, number>();

  constructor(options: LWWOptions<V>) {
    super(options);
    this.clock = options.clock;
    this.#guard = new ValueGuard(options.value, this.limits.maxValueBytes);
  }

  /** Keys that have a value. */
  get size(): number {
    return this.#rows.size - this.#deleted;
  }

  /** Deleted keys that are still remembered. */
  get tombstones(): number {
    return this.#deleted;
  }

  /** Keys at which something can be forgotten some day. */
  get forgettable(): number {
    return this.#prunable.size;
  }

  /** Whether the key has a value. */
  has(key: string): boolean {
    return !isGone(this.siblings(key));
  }

  /** The values of a key that do not know of each other, the one of the latest stamp first; everywhere the same. */
  values(key: string): V[] {
    return this.siblings(key).flatMap(({ value }) => {
      return value?.value === undefined ? [] : [value.value];
    });
  }

  /** All keys. */
  *keys(): IterableIterator<string> {
    for (const [key, siblings] of this.#rows) if (!isGone(siblings)) yield key;
  }

  /** Keys with more than one value. */
  contested(): IterableIterator<string> {
    return this.#contested.values();
  }

  /** What there is of a key, deletions that are still remembered included: each write with its dot. */
  siblings(key: string): readonly SiblingRow<V>[] {
    return this.#rows.get(key) ?? [];
  }

  /**
   * Puts a value in the place of all that is known of the key here. Give `forgottenMs` only if you check rows with `wasDeleted`:
   * writes from before that time are then not all named.
   * @throws HearsayError `ERR_OPTION`, `ERR_MESSAGE_TOO_LARGE`, `ERR_QUEUE_FULL`
   */
  set(
    key: string,
    value: V,
    wallMs: number,
    expires?: number,
    forgottenMs?: number,
  ): Delta<Sibling<V>> {
    this.checkKey("key", key);
    this.#guard.check(value);
    return this.#write(key, value, wallMs, forgottenMs, expires);
  }

  /**
   * Removes the known values of a key; concurrent ones stay.
   * @throws HearsayError `ERR_OPTION`, `ERR_QUEUE_FULL`
   */
  delete(key: string, wallMs: number, forgottenMs?: number): Delta<Sibling<V>> {
    this.checkKey("key", key);
    return this.has(key) ? this.#write(key, undefined, wallMs, forgottenMs) : NO_DELTA;
  }

  /**
   * The row that a write would make; without a value, a deletion. Nothing changes. Give it a replica and a number of your own,
   * and merge it.
   * @throws HearsayError as `set` does
   */
  draft(
    key: string,
    value: V | undefined,
    wallMs: number,
    expires?: number,
    forgottenMs?: number,
  ): Row<Sibling<V>> {
    this.checkKey("key", key);
    if (value !== undefined) this.#guard.check(value);
    const after = this.#replaced(key, wallMs, forgottenMs);
    const { order, arrived } = this.clock.peekAfter(this.siblings(key)[0]?.order ?? 0, wallMs);
    return this.rowToWrite(key, order, { after, value }, true, timesOf(arrived, expires));
  }

  /** `wallMs` is our wall clock: a row further ahead than clocks may differ is refused until the time has come. */
  override merge(delta: Delta<Sibling<V>>, wallMs: number): MergeOutcome {
    this.#arriving.clear();
    return super.merge(delta, wallMs);
  }

  /** Merges single rows: each says itself which earlier values it removes. */
  mergeRows(
    rows: readonly SiblingRow<V>[],
    wallMs: number,
    context: DotRuns = [],
  ): RowsOutcome<Sibling<V>> {
    this.#arriving.clear();
    return this.takeRows(rows, wallMs, context);
  }

  rowsAt(key: string): readonly SiblingRow<V>[] {
    return this.siblings(key);
  }

  /** Whether a row is here, or one that has taken its place. */
  covers(row: SiblingRow<V>): boolean {
    return this.siblings(row.key).some((other) => isSameDot(other, row) || takesAway(other, row));
  }

  /** Whether a row would take away a value that is here. */
  replaces(row: SiblingRow<V>): boolean {
    return this.siblings(row.key).some((other) => !this.isDeletion(other) && takesAway(row, other));
  }

  /** The rows that a row would take away. */
  replacedBy(row: SiblingRow<V>): readonly SiblingRow<V>[] {
    return this.siblings(row.key).filter((other) => takesAway(row, other));
  }

  /** Forgets deletions, and what writers had seen, from before this time; returns how many deletions. */
  forget(beforeMs: number, nowMs: number): number {
    if (this.#prunable.size === 0 || beforeMs <= this.#oldestMs) return 0;
    return this.#forgetWhere((row) => this.clock.ageOf(row, nowMs) < beforeMs);
  }

  /** The time before which half of the remembered deletions were made, more or less. */
  middleDeletionMs(nowMs: number): number {
    return middleAge(Array.from(this.#prunable), (key) => {
      const row = this.siblings(key).find((one) => this.isDeletion(one));
      return row && this.clock.ageOf(row, nowMs);
    });
  }

  /** Whether a row is a deletion from before this time, which all replicas have forgotten. */
  isForgotten(row: SiblingRow<V>, beforeMs: number, nowMs: number): boolean {
    return row.value?.value === undefined && this.clock.ageOf(row, nowMs) < beforeMs;
  }

  /** The value of a row is gone: it becomes a deletion. Returns whether it had one. */
  expire(row: SiblingRow<V>): boolean {
    if (this.isDeletion(row)) return false;
    const gone = this.asExpired(row);
    this.#put(
      row.key,
      this.siblings(row.key).map((one) => (one === row ? gone : one)),
    );
    return true;
  }

  /** A row as it is when its value is gone. */
  asExpired(row: SiblingRow<V>): SiblingRow<V> {
    return { ...row, value: { after: row.value?.after ?? [], value: undefined } };
  }

  /** Whether a row was deleted here, and the deletion is forgotten: it was seen, is gone, and is too old to be named by a later write. */
  wasDeleted(row: SiblingRow<V>, beforeMs: number, nowMs: number): boolean {
    const isRecent = this.clock.isRecent(row.order, beforeMs, nowMs);
    if (isRecent && !this.siblings(row.key).some((other) => mayLeaveOut(other, row))) return false;
    return !this.covers(row) && this.seen.has(row.replica, row.number);
  }

  /** Deletes a row that `wasDeleted`. This takes away the row and nothing else, and is remembered as if it were made at `nowMs`. */
  deleteAgain(row: SiblingRow<V>, nowMs: number): void {
    const { key, order, replica, number } = row;
    const value = { after: [{ replica, number }], value: undefined };
    this.mutate(key, order + 1, value, DotSet.of([row]), true, { arrived: nowMs });
  }

  override restore(saved: Delta<Sibling<V>>): void {
    super.restore(saved);
    this.clock.restore(latestStamp(saved.rows));
  }

  /** Rows with the stamp `before` or a later one stay. */
  override prune(stable: DotRuns, before: number = Infinity): number {
    if (this.#prunable.size === 0 || before <= stampOf(this.#oldestMs)) return 0;
    const dots = DotSet.from(stable);
    return this.#forgetWhere(({ order, replica, number }) => {
      return order < before && dots.has(replica, number);
    });
  }

  #forgetWhere(isDue: (row: SiblingRow<V>) => boolean): number {
    let pruned = 0;
    this.#oldestMs = Infinity;
    for (const key of Array.from(this.#prunable)) {
      const left = this.siblings(key).flatMap((row): SiblingRow<V>[] => {
        if (!isDue(row)) return [row];
        const { after, value } = row.value as Sibling<V>;
        if (value === undefined) {
          this.observer?.forgot?.(row);
          pruned++;
          return [];
        }
        return after.length > KEPT_AFTER ? [{ ...row, value: { after: [], value } }] : [row];
      });
      this.#put(key, left);
    }
    return pruned;
  }

  protected get entryCount(): number {
    return this.#rows.size;
  }

  protected override get deletionCount(): number {
    return this.#deleted;
  }

  protected override isDeletion({ value }: SiblingRow<V>): boolean {
    return value?.value === undefined;
  }

  protected override hasValue(key: string): boolean {
    return this.has(key);
  }

  protected *rows(): Iterable<SiblingRow<V>> {
    for (const siblings of this.#rows.values()) yield* siblings;
  }

  protected holds(key: string): boolean {
    return this.#rows.has(key);
  }

  protected override isAhead({ order }: SiblingRow<V>, wallMs: number): boolean {
    return !this.clock.observe(order, wallMs);
  }

  protected override refusal(row: SiblingRow<V>): RefusalReason | undefined {
    const { key, order, value } = row;
    if (value === undefined || !isAscending(value.after)) return "illFormed";
    if (order > LAST_STAMP) return "leap";
    if (value.after.some((dot) => dot.number > this.seen.highest(dot.replica) + MAX_LEAP)) {
      return "leap";
    }
    const beside = this.siblings(key).filter((other) => !takesAway(row, other)).length;
    const arriving = this.#arriving.get(key) ?? 0;
    if (beside + arriving >= MAX_SIBLINGS) return "tooManyEntries";
    this.#arriving.set(key, arriving + 1);
    return undefined;
  }

  /** This type forgets nothing that others have to know. */
  protected override floorRefusal(floor: number): RefusalReason | undefined {
    return floor === 0 ? undefined : "illFormed";
  }

  protected join(fresh: readonly SiblingRow<V>[]): string[] {
    const changed = new Set<string>();
    for (const row of fresh) {
      const siblings = this.siblings(row.key);
      if (siblings.some((other) => takesAway(other, row) || isKnown(other, row))) continue;
      const left = siblings.filter((other) => !takesAway(row, other) && !isSameDot(row, other));
      this.#put(row.key, [...left, row].sort(latestFirst));
      changed.add(row.key);
    }
    return [...changed];
  }

  #write(
    key: string,
    value: V | undefined,
    wallMs: number,
    forgottenMs: number | undefined,
    expires?: number,
  ): Delta<Sibling<V>> {
    const siblings = this.siblings(key);
    const after = this.#replaced(key, wallMs, forgottenMs);
    // Siblings begin with the latest.
    const { order, arrived } = this.clock.tickAfter(siblings[0]?.order ?? 0, wallMs);
    const times = timesOf(arrived, expires);
    return this.mutate(key, order, { after, value }, DotSet.of(siblings), true, times);
  }

  /** The writes that the next one of a key names. */
  #replaced(key: string, wallMs: number, forgottenMs: number | undefined): ReplacedWrite[] {
    const siblings = this.siblings(key);
    const isRecent = (ms: number): boolean =>
      this.clock.isRecent(stampOf(ms), forgottenMs ?? 0, wallMs);
    const after =
      forgottenMs === undefined ? allReplaced(siblings) : recentlyReplaced(siblings, isRecent);
    if (after.length > MAX_AFTER) {
      throw new HearsayError(
        "ERR_QUEUE_FULL",
        `${MAX_AFTER} replicas have written key ${JSON.stringify(key)}, and not all have seen that`,
      );
    }
    return after;
  }

  #put(key: string, siblings: readonly SiblingRow<V>[]): void {
    const known = this.#rows.get(key);
    for (const row of known ?? []) if (!siblings.includes(row)) this.observer?.removed(row);
    for (const row of siblings) if (known?.includes(row) !== true) this.observer?.added(row);
    if (known !== undefined && isGone(known)) this.#deleted--;
    if (siblings.length === 0) this.#rows.delete(key);
    else {
      this.#rows.set(key, siblings);
      if (isGone(siblings)) this.#deleted++;
    }
    const values = siblings.reduce(
      (sum, { value }) => sum + (value?.value === undefined ? 0 : 1),
      0,
    );
    if (values > 1) this.#contested.add(key);
    else this.#contested.delete(key);
    this.#prunable.delete(key);
    for (const row of siblings) {
      const { order, value, arrived = Infinity } = row;
      if (value?.value !== undefined && value.after.length <= KEPT_AFTER) continue;
      this.#prunable.add(key);
      this.#oldestMs = Math.min(this.#oldestMs, stampMs(order), arrived);
    }
  }
}

/** Whether there is no value. */
function isGone<V>(siblings: readonly SiblingRow<V>[]): boolean {
  return siblings.every(({ value }) => value?.value === undefined);
}

/** Whether the writer of one row had seen another of its key. */
function takesAway(row: SiblingRow<unknown>, other: SiblingRow<unknown>): boolean {
  if (row.order <= other.order) return false;
  return numberOf(row.value?.after ?? [], other.replica) >= other.number;
}

/** Whether a row names so many writes that there was perhaps no room for an earlier one. */
function mayLeaveOut(row: SiblingRow<unknown>, other: SiblingRow<unknown>): boolean {
  return row.order > other.order && row.value?.after.length === MAX_RECENT_AFTER;
}

/** Whether one row is another, with the time at which it expires: nodes of an earlier version pass it on without. */
function isKnown(row: SiblingRow<unknown>, other: SiblingRow<unknown>): boolean {
  return isSameDot(row, other) && (row.expires !== undefined || other.expires === undefined);
}

function isSameDot(a: Dot, b: Dot): boolean {
  return a.number === b.number && a.replica === b.replica;
}

/** The same order at every replica. */
function latestFirst(a: SiblingRow<unknown>, b: SiblingRow<unknown>): number {
  if (a.order !== b.order) return b.order - a.order;
  if (a.replica !== b.replica) return a.replica < b.replica ? -1 : 1;
  return a.number - b.number;
}
