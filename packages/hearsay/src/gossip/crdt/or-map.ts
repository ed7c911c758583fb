/**
 * The observed-remove map. It keeps all concurrent writes of a key, and a write replaces only the
 * values that its writer had seen.
 *
 *          action                         dot   after      effect
 *     ann  sets x = 1                     a1    ―
 *     bob  has seen a1, deletes x         b1    a1         removes a1
 *     cee  has seen a1, sets x = 2        c1    a1         removes a1; is concurrent with b1
 *     dan  has seen b1, c1, sets x = 3    d1    a1 b1 c1   removes b1 and c1
 *
 * Each write lists the writes of that key that its writer had seen, as the greatest sequence number
 * of each replica. This is a dotted version vector (Preguiça, Baquero, Almeida, Fonte and Gonçalves
 * 2012). The write replaces exactly those writes. A delta therefore needs no information about
 * other keys, is only as large as its rows, and can arrive in any order. A deletion is stored as a
 * row without a value, until all replicas have seen it.
 *
 * The clock only orders the concurrent values of a key, and guards against false claims. A writer
 * that has seen a write always has a later stamp, so a row never replaces rows with later stamps,
 * whatever it claims to have seen.
 * @see docs/protocols/crdts.md
 * @module
 */
import { HearsayError } from "../../core/kernel/index.ts";
import { NO_DELTA } from "./delta-crdt.ts";
import type { Delta, MergeOutcome, RefusalReason, Row } from "./delta-crdt.ts";
import { DeltaStore } from "./delta-store.ts";
import type { RowsOutcome } from "./delta-store.ts";
import { DotSet } from "./dots.ts";
import type { DotRuns } from "./dots.ts";
import { LAST_STAMP, latestStamp, middleAge, stampOf, timesOf } from "./hlc.ts";
import type { HybridClock } from "./hlc.ts";
import { MAX_LEAP } from "./limits.ts";
import type { LWWOptions } from "./lww-map.ts";
import { allReplaced, isAscending, recentlyReplaced } from "./replaced-writes.ts";
import type { ReplacedWrite } from "./replaced-writes.ts";
import type { KeyTable } from "./key-table.ts";
import { SiblingTable } from "./sibling-table.ts";
import {
  isGone,
  isKnown,
  isSameDot,
  latestFirst,
  MAX_AFTER,
  MAX_SIBLINGS,
  mayLeaveOut,
  takesAway,
} from "./siblings.ts";
import type { Sibling, SiblingRow } from "./siblings.ts";
import { ValueGuard } from "./values.ts";

/** Up to this number of tombstones, `keys` passes them one by one. */
const SCANNED_TOMBSTONES = 512;

export class ORMap<V> extends DeltaStore<Sibling<V>> {
  readonly clock: HybridClock;
  readonly #guard: ValueGuard<V>;
  readonly #table: SiblingTable<V>;
  /** The number of rows for each key in the delta that is being merged. */
  readonly #arriving = new Map<string, number>();

  constructor(options: LWWOptions<V>) {
    super(options);
    this.clock = options.clock;
    this.#table = new SiblingTable(this.replica, options.observer);
    this.#guard = new ValueGuard(options.value, this.limits.maxValueBytes);
  }

  /** The number of keys that have a value. */
  get size(): number {
    return this.#table.rows.size - this.#table.deleted;
  }

  /** The number of tombstones. */
  get tombstones(): number {
    return this.#table.deleted;
  }

  /** The number of keys with metadata that can eventually be removed. */
  get forgettable(): number {
    return this.#table.prunable.size;
  }

  /** Whether the key has a value. */
  has(key: string): boolean {
    return !isGone(this.siblings(key));
  }

  /** The concurrent values of a key, latest first and in the same order on all replicas. */
  values(key: string): V[] {
    return this.siblings(key).flatMap(({ value }) => {
      return value?.value === undefined ? [] : [value.value];
    });
  }

  /** Returns an iterator over all keys that have a value. */
  *keys(): IterableIterator<string> {
    // The index skips tombstones, but is slower for each key because it allocates the string.
    if (this.tombstones > SCANNED_TOMBSTONES) return yield* this.keyIndex().keys("");
    for (const [key, siblings] of this.#table.rows) if (!isGone(siblings)) yield key;
  }

  /** @internal */
  keyIndex(): KeyTable {
    return this.#table.index();
  }

  /** @internal */
  override scan(): IterableIterator<readonly SiblingRow<V>[]> {
    return this.#table.rows.values();
  }

  /** Returns an iterator over the keys that have more than one value. */
  contested(): IterableIterator<string> {
    return this.#table.contested.values();
  }

  /** All writes of a key with their dots, including tombstones. */
  siblings(key: string): readonly SiblingRow<V>[] {
    return this.#table.siblings(key);
  }

  /**
   * Replaces all values of the key that this replica has seen. Pass `forgottenMs` only if you check
   * rows with `wasDeleted`, because the new row may then omit replaced writes from before that
   * time.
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
   * Removes the values of the key that this replica has seen. Concurrent values are kept.
   * @throws HearsayError `ERR_OPTION`, `ERR_QUEUE_FULL`
   */
  delete(key: string, wallMs: number, forgottenMs?: number): Delta<Sibling<V>> {
    this.checkKey("key", key);
    return this.has(key) ? this.#write(key, undefined, wallMs, forgottenMs) : NO_DELTA;
  }

  /**
   * Returns the row that a write would create, without changing the map. Without a value, the row
   * is a tombstone. Assign your own replica and sequence number before you merge it.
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

  /**
   * Merges a delta. `wallMs` is the local wall clock. A row that is further ahead than the allowed
   * clock skew is refused until the clock has caught up.
   */
  override merge(delta: Delta<Sibling<V>>, wallMs: number): MergeOutcome {
    this.#arriving.clear();
    return super.merge(delta, wallMs);
  }

  /** Merges individual rows. Each row names the earlier values that it removes. */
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

  /** Whether this replica has the row, or a row that has replaced it. */
  covers(row: SiblingRow<V>): boolean {
    return this.siblings(row.key).some((other) => isSameDot(other, row) || takesAway(other, row));
  }

  /** Whether a row would remove a value of this replica. */
  replaces(row: SiblingRow<V>): boolean {
    return this.siblings(row.key).some((other) => !this.isDeletion(other) && takesAway(row, other));
  }

  /** Returns the stored rows that the given row would remove. */
  replacedBy(row: SiblingRow<V>): readonly SiblingRow<V>[] {
    return this.siblings(row.key).filter((other) => takesAway(row, other));
  }

  /** @internal */
  get tombstoneKeys(): Set<string> {
    return this.#table.prunable;
  }

  /**
   * Garbage-collects tombstones and causal metadata from before `beforeMs`. It examines `keys`, or
   * all keys by default, and returns the number of removed tombstones.
   */
  forget(beforeMs: number, nowMs: number, keys?: Iterable<string>): number {
    if (this.#table.prunable.size === 0 || beforeMs <= this.#table.oldestMs) return 0;
    return this.#table.forgetWhere((row) => this.clock.ageOf(row, nowMs) < beforeMs, keys);
  }

  /** The approximate median time of the tombstones. */
  middleDeletionMs(nowMs: number): number {
    return middleAge(this.#table.prunable, (key) => {
      const row = this.siblings(key).find((one) => this.isDeletion(one));
      return row && this.clock.ageOf(row, nowMs);
    });
  }

  /**
   * Whether a row is a tombstone from before `beforeMs`, which all replicas have garbage-collected.
   */
  isForgotten(row: SiblingRow<V>, beforeMs: number, nowMs: number): boolean {
    return row.value?.value === undefined && this.clock.ageOf(row, nowMs) < beforeMs;
  }

  /** Turns an expired row into a deletion. Returns whether the row had a value. */
  expire(row: SiblingRow<V>): boolean {
    if (this.isDeletion(row)) return false;
    const gone = this.asExpired(row);
    this.#table.put(
      row.key,
      this.siblings(row.key).map((one) => (one === row ? gone : one)),
    );
    return true;
  }

  /**
   * @internal Removes a row as if it had never been stored, except that its write still counts as
   * seen.
   */
  discard(row: SiblingRow<V>): void {
    this.#table.put(
      row.key,
      this.siblings(row.key).filter((one) => one !== row),
    );
  }

  /**
   * @internal Replaces a stored tombstone with a copy that has different arrival or expiry times.
   */
  reviseTombstone(known: SiblingRow<V>, row: SiblingRow<V>): void {
    this.#table.put(
      row.key,
      this.siblings(row.key).map((one) => (one === known ? row : one)),
    );
  }

  /** Returns the row as it is after its value has expired. */
  asExpired(row: SiblingRow<V>): SiblingRow<V> {
    return { ...row, value: { after: row.value?.after ?? [], value: undefined } };
  }

  /**
   * Whether a row was deleted here and its tombstone was garbage-collected: the row was seen, is no
   * longer stored, and is too old to be listed by a later write.
   */
  wasDeleted(row: SiblingRow<V>, beforeMs: number, nowMs: number): boolean {
    const isRecent = this.clock.isRecent(row.order, beforeMs, nowMs);
    if (isRecent && !this.siblings(row.key).some((other) => mayLeaveOut(other, row))) return false;
    return !this.covers(row) && this.seen.has(row.replica, row.number);
  }

  /**
   * Deletes a row for which `wasDeleted` is true. The deletion removes only this row, and is
   * remembered as if it were made at `nowMs`.
   */
  deleteAgain(row: SiblingRow<V>, nowMs: number): void {
    const { key, order, replica, number } = row;
    const value = { after: [{ replica, number }], value: undefined };
    this.mutate(key, order + 1, value, DotSet.of([row]), true, { arrived: nowMs });
  }

  override restore(saved: Delta<Sibling<V>>): void {
    super.restore(saved);
    this.clock.restore(latestStamp(saved.rows));
  }

  /**
   * Garbage-collects the tombstones and metadata that all replicas have seen, except for rows whose
   * stamp is `before` or later.
   */
  override prune(stable: DotRuns, before: number = Infinity): number {
    if (this.#table.prunable.size === 0 || before <= stampOf(this.#table.oldestMs)) return 0;
    const dots = DotSet.from(stable);
    return this.#table.forgetWhere(({ order, replica, number }) => {
      return order < before && dots.has(replica, number);
    });
  }

  protected get entryCount(): number {
    return this.#table.rows.size;
  }

  protected override get deletionCount(): number {
    return this.#table.deleted;
  }

  protected override isDeletion({ value }: SiblingRow<V>): boolean {
    return value?.value === undefined;
  }

  protected override hasValue(key: string): boolean {
    return this.has(key);
  }

  protected *rows(): Iterable<SiblingRow<V>> {
    for (const siblings of this.#table.rows.values()) yield* siblings;
  }

  protected holds(key: string): boolean {
    return this.#table.rows.has(key);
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

  /**
   * The floor must be 0, because other replicas never need to know what this type has
   * garbage-collected.
   */
  protected override floorRefusal(floor: number): RefusalReason | undefined {
    return floor === 0 ? undefined : "illFormed";
  }

  protected join(fresh: readonly SiblingRow<V>[]): string[] {
    const changed = new Set<string>();
    for (const row of fresh) {
      const siblings = this.siblings(row.key);
      if (siblings.some((other) => takesAway(other, row) || isKnown(other, row))) continue;
      const left = siblings.filter((other) => !takesAway(row, other) && !isSameDot(row, other));
      this.#table.put(row.key, [...left, row].sort(latestFirst));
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
    // The siblings are sorted latest first.
    const { order, arrived } = this.clock.tickAfter(siblings[0]?.order ?? 0, wallMs);
    const times = timesOf(arrived, expires);
    return this.mutate(key, order, { after, value }, DotSet.of(siblings), true, times);
  }

  /** Returns the writes that the next write of the key lists as replaced. */
  #replaced(key: string, wallMs: number, forgottenMs: number | undefined): ReplacedWrite[] {
    const siblings = this.siblings(key);
    const isRecent = (ms: number): boolean =>
      this.clock.isRecent(stampOf(ms), forgottenMs ?? 0, wallMs);
    const after =
      forgottenMs === undefined ? allReplaced(siblings) : recentlyReplaced(siblings, isRecent);
    if (after.length > MAX_AFTER) {
      throw new HearsayError(
        "ERR_QUEUE_FULL",
        `${MAX_AFTER} replicas have written key ${JSON.stringify(key)}, and not all replicas have seen those writes`,
      );
    }
    return after;
  }
}
