/**
 * The removal of rows from one map, and the filters that keep removed rows from returning.
 *
 *     value ── `Expiries`, or a deletion ──▶ tombstone
 *     tombstone ─┬─ `Disposal` drops it after a minute, if it is disposable
 *                └─ the sweep removes it once it is older than the horizon of `Forgetting`
 *
 * The map reports each change with `added`, `removed` or `forgot`, and `advance` runs the next step
 * of each stage. Steps are short, so that many rows do not block the event loop.
 * @module
 */
import { PackedRows } from "../../crdt/index.ts";
import type { Row } from "../../crdt/index.ts";
import { isMarker, markersOf } from "./destruction.ts";
import { Disposal } from "./disposal.ts";
import { hasExpired, KeyExpiries, SlotExpiries } from "./expiries.ts";
import type { Expiries } from "./expiries.ts";
import type { Forgetting } from "./forgetting.ts";
import type { SharedCrdt } from "./kinds/map-kind.ts";
import type { MapBudget } from "./map-budget.ts";

/** A step of the sweep that examines this many keys takes a few milliseconds. */
const SWEEP_STEP_KEYS = 1024;

export class RowRemoval {
  readonly #map: SharedCrdt;
  readonly #budget: MapBudget;
  readonly #forgetting: Forgetting;
  readonly expiries: Expiries;
  private readonly disposal: Disposal;
  /** The number of keys that the current sweep has not examined yet. */
  private keysToSweep = 0;
  /** While values expire in steps, reads skip the values that had expired at this time. */
  private expiringMs: number | undefined = undefined;

  constructor(map: SharedCrdt, budget: MapBudget, forgetting: Forgetting, maxDriftMs: number) {
    const packed = map.table instanceof PackedRows ? map.table : undefined;
    this.#map = map;
    this.#budget = budget;
    this.#forgetting = forgetting;
    this.expiries = packed ? new SlotExpiries(packed) : new KeyExpiries();
    this.disposal = new Disposal(packed, maxDriftMs);
  }

  /** Whether `advance` has left work for a further step. */
  get isActive(): boolean {
    const { expiringMs, keysToSweep, disposal, expiries } = this;
    return expiringMs !== undefined || keysToSweep > 0 || disposal.isActive || expiries.isReviewing;
  }

  /** Schedules the expiry or the disposal of a new row. */
  added(row: Row<unknown>): void {
    this.expiries.added(row);
    if (this.#budget.lengthOf(row) === undefined) this.disposal.added(row);
  }

  /** Cancels the disposal of a row that was removed or replaced. */
  removed(row: Row<unknown>): void {
    this.disposal.removed(row);
  }

  /** Called when a tombstone is garbage-collected. */
  forgot(row: Row<unknown>): void {
    this.#forgetting.forgot(row);
    this.expiries.forgot(row, this.#map);
  }

  /**
   * Runs one step of each stage, and returns the keys that have lost a value. `expiryMs` is the
   * cluster time `nowMs`, or 0 while the clock is unchecked.
   */
  advance(nowMs: number, expiryMs: number, isSynchronized: boolean): string[] {
    const map = this.#map;
    this.expiries.review(map, nowMs);
    const expired = this.expire(expiryMs);
    this.disposal.advance(map, expiryMs);
    if (this.keysToSweep > 0) this.#sweep(nowMs);
    else if (!this.#budget.hasTooManyDeletions) this.forget(nowMs, 0, isSynchronized);
    else this.forget(nowMs, map.middleDeletionMs(nowMs), isSynchronized);
    return expired;
  }

  /** Runs one step of the expiry alone, and returns the keys that have lost a value. */
  expire(expiryMs: number): string[] {
    const expired = this.expiries.expire(this.#map, expiryMs);
    this.expiringMs = this.expiries.next <= expiryMs ? expiryMs : undefined;
    return expired;
  }

  /** Drops the rows that a replica with the cluster time `peerMs` has already dropped. */
  onPeerTime(peerMs: number, nowMs: number): void {
    this.disposal.advance(this.#map, nowMs, peerMs);
  }

  /** Moves the horizon, at least to `earlyMs`, and starts a sweep if the horizon has advanced. */
  forget(nowMs: number, earlyMs: number, isSynchronized: boolean): void {
    const map = this.#map;
    const isTooMany = this.keysToSweep === 0 && map.tombstones > map.limits.maxEntries;
    const early = isTooMany ? Math.max(earlyMs, map.middleDeletionMs(nowMs)) : earlyMs;
    if (early > 0) this.#forgetting.forgetEarly(early, nowMs);
    const hasAdvanced = this.#forgetting.advance(nowMs);
    const markerKey = this.#sparedKey;
    if (markerKey !== undefined) map.forget(this.#forgetting.dueMs, nowMs, [markerKey]);
    if (!hasAdvanced) return;
    this.keysToSweep = map.tombstoneKeys?.size ?? 0;
    this.#sweep(nowMs);
    if (isSynchronized) map.tidySeen();
  }

  /** The key of a destroyed map's marker, while the sweep removes tombstones early. */
  get #sparedKey(): string | undefined {
    const { beforeMs, dueMs } = this.#forgetting;
    return beforeMs > dueMs ? markersOf(this.#map)[0]?.key : undefined;
  }

  /**
   * Removes the old tombstones of the first keys in the map's queue. A short queue takes one step.
   */
  #sweep(nowMs: number): void {
    const queue = this.#map.tombstoneKeys;
    const spared = this.#sparedKey;
    if (queue === undefined || (queue.size <= SWEEP_STEP_KEYS && spared === undefined)) {
      this.keysToSweep = 0;
      return void this.#map.forget(this.#forgetting.beforeMs, nowMs);
    }
    const keys: string[] = [];
    for (const key of queue) if (keys.push(key) === SWEEP_STEP_KEYS) break;
    this.keysToSweep = Math.max(0, this.keysToSweep - SWEEP_STEP_KEYS);
    const swept = keys.filter((key) => key !== spared);
    this.#map.forget(this.#forgetting.beforeMs, nowMs, swept);
    this.requeue(keys);
  }

  /** Moves the given keys to the end of the sweep's queue, if they still have tombstones. */
  requeue(keys: readonly string[]): void {
    const queue = this.#map.tombstoneKeys;
    for (const key of keys) if (queue?.delete(key) === true) queue.add(key);
  }

  /** Whether all values of the key have expired, although no step may have removed them yet. */
  isExpiring(key: string): boolean {
    const { expiringMs } = this;
    if (expiringMs === undefined) return false;
    return this.#map.rowsAt(key).every((row) => hasExpired(row, expiringMs));
  }

  withoutExpiring(keys: Iterable<string>): Iterable<string> {
    return this.expiringMs === undefined ? keys : this.#skipExpiring(keys);
  }

  *#skipExpiring(keys: Iterable<string>): Iterable<string> {
    for (const key of keys) if (!this.isExpiring(key)) yield key;
  }

  /** Turns the expired rows into tombstones. */
  withoutExpired(rows: readonly Row<unknown>[], nowMs: number): readonly Row<unknown>[] {
    const isExpired = (row: Row<unknown>): boolean => hasExpired(row, nowMs);
    if (!rows.some(isExpired)) return rows;
    return rows.map((row) => (isExpired(row) ? this.#map.asExpired(row) : row));
  }

  /**
   * Creates new tombstones for received rows that this replica has already deleted, so that their
   * sender deletes them too. Returns the remaining rows.
   */
  withoutDeleted(rows: readonly Row<unknown>[], nowMs: number, expiryMs: number): Row<unknown>[] {
    const map = this.#map;
    const { beforeMs, dueMs, horizonMs } = this.#forgetting;
    return this.withoutExpired(rows, expiryMs).filter((row) => {
      if (isMarker(row) && beforeMs > dueMs && !map.isForgotten(row, dueMs, nowMs)) return true;
      // If the clocks differ by more than `forgetAfterMs`, a new tombstone can look old enough to
      // be garbage-collected.
      if (map.isForgotten(row, beforeMs, nowMs)) return map.replaces(row);
      if (this.disposal.isDue(row)) return map.replacedBy(row).length > 0;
      const wasDeleted =
        map.wasDeleted(row, horizonMs, nowMs) && !this.disposal.mayHaveDropped(row);
      if (!wasDeleted && !this.#mayBeInvalidated(row)) return true;
      map.deleteAgain(row, nowMs);
      return false;
    });
  }

  /**
   * A garbage-collected tombstone may have deleted a value that this node never saw. A cache drops
   * such a value, because a miss is better than a stale value.
   */
  #mayBeInvalidated(row: Row<unknown>): boolean {
    if (this.#budget.cacheBytes === undefined || row.value === undefined) return false;
    if (!this.#forgetting.predatesEarlyForgetting(row) || this.#map.covers(row)) return false;
    return this.#map.rowsAt(row.key).every(({ value }) => value === undefined);
  }
}
