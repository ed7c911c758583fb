/**
 * A last-writer-wins map, ordered by a hybrid logical clock, and a register, which is a map with
 * one key.
 *
 * The write with the greater stamp wins, and the greater replica name breaks ties. A write always
 * has a greater stamp than the writes that its replica has seen, regardless of the wall clocks.
 * @module
 */
import type { Delta, MergeOutcome, RefusalReason, Row } from "./delta-crdt.ts";
import { DotSet } from "./dots.ts";
import { LAST_STAMP, latestStamp, middleAge, stampOf, timesOf } from "./hlc.ts";
import type { HybridClock } from "./hlc.ts";
import { OrderedStore } from "./ordered-store.ts";
import type { DeletedKeys } from "./row-table.ts";
import { ValueGuard } from "./values.ts";
import type { ValueOptions } from "./values.ts";

/** Options of `LWWMap` and `LWWRegister`. */
export interface LWWOptions<V> extends ValueOptions<V> {
  /** The node's clock, which all of its maps may share. */
  readonly clock: HybridClock;
}

abstract class LastWriterWins<V> extends OrderedStore<V> {
  readonly clock: HybridClock;
  readonly #guard: ValueGuard<V>;

  constructor(options: LWWOptions<V>) {
    super(options);
    this.clock = options.clock;
    this.#guard = new ValueGuard(options.value, this.limits.maxValueBytes);
  }

  /**
   * Merges a delta. `wallMs` is the local wall clock. A row that is further ahead than the allowed
   * clock skew is refused (`clockAhead`) until the clock has caught up.
   */
  override merge(delta: Delta<V>, wallMs: number): MergeOutcome {
    return super.merge(delta, wallMs);
  }

  override restore(saved: Delta<V>): void {
    super.restore(saved);
    this.clock.restore(Math.max(saved.floor, latestStamp(saved.rows)));
  }

  protected override isAhead({ order }: Row<V>, wallMs: number): boolean {
    return !this.clock.observe(order, wallMs);
  }

  protected override refusal({ order }: Row<V>): RefusalReason | undefined {
    return order > LAST_STAMP ? "leap" : undefined;
  }

  protected override floorRefusal(floor: number, wallMs: number): RefusalReason | undefined {
    return this.clock.observe(floor, wallMs) ? undefined : "clockAhead";
  }

  protected put(key: string, value: V, wallMs: number, expires?: number): Delta<V> {
    this.checkKey("key", key);
    this.#guard.check(value);
    return this.#write(key, value, wallMs, expires);
  }

  /**
   * Returns the row that a write would create, without changing the state. Without a value, the row
   * is a tombstone. Assign your own replica and sequence number before you merge the row.
   * @throws HearsayError as `set` does
   */
  draft(key: string, value: V | undefined, wallMs: number, expires?: number): Row<V> {
    this.checkKey("key", key);
    if (value !== undefined) this.#guard.check(value);
    const { order, arrived } = this.clock.peekAfter(this.row(key)?.order ?? 0, wallMs);
    return this.rowToWrite(key, order, value, true, timesOf(arrived, expires));
  }

  #write(key: string, value: V | undefined, wallMs: number, expires?: number): Delta<V> {
    const { order, arrived } = this.clock.tickAfter(this.row(key)?.order ?? 0, wallMs);
    return this.write(key, order, value, timesOf(arrived, expires));
  }

  /** @internal */
  get tombstoneKeys(): DeletedKeys {
    return this.deletedKeys();
  }

  /**
   * Garbage-collects the tombstones from before `beforeMs`, and returns their number. If you pass
   * `keys`, only those keys are examined.
   */
  forget(beforeMs: number, nowMs: number, keys: Iterable<string> = this.deletedKeys()): number {
    const forgotten = this.forgetWhere(keys, (row) => this.isForgotten(row, beforeMs, nowMs));
    // Cap the floor, because `merge` refuses a delta whose floor is in the future.
    this.floor = Math.min(this.floor, this.clock.last);
    return forgotten;
  }

  /** The approximate median time of the tombstones. */
  middleDeletionMs(nowMs: number): number {
    return middleAge(this.deletedKeys(), (key) => {
      const row = this.row(key);
      return row && this.clock.ageOf(row, nowMs);
    });
  }

  /**
   * Whether a row is a tombstone from before `beforeMs`, which all replicas have garbage-collected.
   */
  isForgotten(row: Row<V>, beforeMs: number, nowMs: number): boolean {
    return row.value === undefined && this.clock.ageOf(row, nowMs) < beforeMs;
  }

  /**
   * Whether a row was deleted on this replica and its tombstone was garbage-collected: the row is
   * older than `beforeMs`, it was seen, and neither the row nor a later row is stored. An earlier
   * row can be stored, if another node kept that row for longer and it was deleted again.
   */
  wasDeleted(row: Row<V>, beforeMs: number, nowMs: number): boolean {
    if (this.clock.isRecent(row.order, beforeMs, nowMs)) return false;
    // If the value expired too early, this replica stores the same write without its expiry time.
    // That does not count as a deletion.
    const known = this.row(row.key);
    if (known?.replica === row.replica && known.number === row.number) return false;
    return !this.covers(row) && this.seen.has(row.replica, row.number);
  }

  /**
   * Deletes a row for which `wasDeleted` is true. The deletion removes this row but no later row,
   * and is remembered as if it were made at `nowMs`.
   */
  deleteAgain(row: Row<V>, nowMs: number): void {
    this.mutate(row.key, row.order + 1, undefined, DotSet.of([row]), true, { arrived: nowMs });
  }

  /**
   * Writes a tombstone even if the key is unknown here, because it must also remove the values that
   * other replicas have set until now.
   */
  protected erase(key: string, wallMs: number): Delta<V> {
    this.checkKey("key", key);
    return this.#write(key, undefined, wallMs);
  }
}

export class LWWMap<V> extends LastWriterWins<V> {
  /** The number of keys that have a value. */
  get size(): number {
    return this.entryCount - this.tombstones;
  }

  /** Returns the value of a key, or `undefined` if the key has no value. */
  get(key: string): V | undefined {
    return this.row(key)?.value;
  }

  /** Whether the key has a value. */
  has(key: string): boolean {
    return this.get(key) !== undefined;
  }

  /**
   * Returns the stamp of a key's last write or deletion, or `undefined` if no row is stored for the
   * key.
   */
  stampOf(key: string): number | undefined {
    return this.row(key)?.order;
  }

  /** Returns an iterator over all keys and their values. */
  *entries(): IterableIterator<[key: string, value: V]> {
    for (const { key, value } of this.rows()) if (value !== undefined) yield [key, value];
  }

  /**
   * Sets the value of a key. `expires` is the time at which the value expires, in ms since 1970;
   * see `expire`.
   * @throws HearsayError `ERR_OPTION`, `ERR_MESSAGE_TOO_LARGE`, `ERR_QUEUE_FULL`
   */
  set(key: string, value: V, wallMs: number, expires?: number): Delta<V> {
    return this.put(key, value, wallMs, expires);
  }

  /**
   * @internal Writes with a stamp that the caller supplies. Returns false if the key would exceed
   * `maxEntries`.
   */
  writeStamped(
    key: string,
    stamp: number,
    value: V | undefined,
    wallMs: number,
    expires: number | undefined,
  ): boolean {
    if (value !== undefined && !this.has(key) && this.size >= this.limits.maxEntries) return false;
    const arrived = this.clock.observe(stamp, wallMs) ? undefined : wallMs;
    this.write(key, stamp, value, timesOf(arrived, expires));
    return true;
  }

  /**
   * @internal Repeats a write that this replica made at `writtenMs` with a wrong clock. The stamp is
   * as low as possible, so that a later write of another replica wins even while it is in flight.
   */
  rewrite(
    key: string,
    value: V | undefined,
    writtenMs: number,
    wallMs: number,
    expires?: number,
  ): Delta<V> {
    const { order = 0, replica } = this.row(key) ?? {};
    // Of one writer's rows with the same stamp, the row with the later number wins.
    const lowest = replica === this.writer ? order : order + 1;
    const stamp = Math.max(lowest, this.floor + 1, stampOf(Math.floor(writtenMs)));
    const arrived = this.clock.observe(stamp, wallMs) ? undefined : Math.floor(wallMs);
    return this.write(key, stamp, value, timesOf(arrived, expires));
  }

  /** @throws HearsayError `ERR_OPTION`, `ERR_QUEUE_FULL` */
  delete(key: string, wallMs: number): Delta<V> {
    return this.erase(key, wallMs);
  }
}

/** A register that holds a single value. The latest write wins. */
export class LWWRegister<V> extends LastWriterWins<V> {
  /** Returns the value, or `undefined` if the register is empty. */
  get(): V | undefined {
    return this.row("")?.value;
  }

  /** @throws HearsayError `ERR_OPTION`, `ERR_MESSAGE_TOO_LARGE` */
  set(value: V, wallMs: number): Delta<V> {
    return this.put("", value, wallMs);
  }

  /** Deletes the value. */
  clear(wallMs: number): Delta<V> {
    return this.erase("", wallMs);
  }
}
