/**
 * The rows of one durable map at one node: last-writer-wins registers, ordered by the database's
 * stamps.
 * @module
 */
import { stateClass } from "../../../core/kernel/index.ts";
import { KeyTable, NumberColumn, packedWeight, SlotDeadlines } from "../../../gossip/crdt/index.ts";
import type { SentRow } from "./wire.ts";

export interface CachedRow {
  readonly stamp: number;
  /** The value, or `undefined` if the key was deleted or its value has expired. */
  readonly value: Uint8Array | undefined;
  readonly expiresAt: number | undefined;
}

/**
 * Estimates of the memory that V8 uses for a stamp, for an entry in `deletions`, and for an entry
 * in `expiries`.
 */
const [STAMP_BYTES, DELETION_BYTES, EXPIRY_BYTES] = [8, 96, 32];

export class DurableTable {
  static {
    stateClass("DurableTable", this);
  }

  /** The estimated memory use of all rows. */
  bytes = 0;
  /** The part of `bytes` that is used by rows without a value. */
  deletedBytes = 0;
  /** Each key is tagged with the generation (the reload count) in which its row arrived. */
  private readonly rows = new KeyTable();
  private readonly stamps = new NumberColumn();
  private readonly expiryTimes = new NumberColumn();
  /**
   * The time at which each row became a tombstone or arrived as one, on the database's clock,
   * oldest first.
   */
  private readonly deletions = new Map<string, number>();
  /** The expiry times of the values, on the database's clock. */
  private readonly expiries = new SlotDeadlines();

  /** The number of keys that have a value. */
  get size(): number {
    return this.rows.size - this.deletions.size;
  }

  get deleted(): number {
    return this.deletions.size;
  }

  /** When the next value expires, by the database's clock. */
  get nextExpiryMs(): number {
    return this.expiries.next;
  }

  row(key: string): CachedRow | undefined {
    const slot = this.rows.find(key);
    if (slot === 0) return undefined;
    const stamp = this.stamps.get(slot) as number;
    return { stamp, value: this.rows.valueAt(slot), expiresAt: this.expiryTimes.get(slot) };
  }

  /** Returns the stamp of a key, or 0 if the key has no row. */
  stamp(key: string): number {
    return this.stamps.get(this.rows.find(key)) ?? 0;
  }

  hasValue(key: string): boolean {
    const slot = this.rows.find(key);
    return slot !== 0 && this.rows.hasValueAt(slot);
  }

  /** Returns the length of a key's value, or 0 if the key has no value. */
  valueBytes(key: string): number {
    const slot = this.rows.find(key);
    return slot === 0 ? 0 : (this.rows.lengthAt(slot) ?? 0);
  }

  /** Returns the value of a key, as a list with at most one element. */
  values(key: string): readonly Uint8Array[] {
    const value = this.rows.read(key);
    return value === undefined ? [] : [value];
  }

  /** Keys that have a value and start with `prefix`. */
  keys(prefix = ""): Iterable<string> {
    return this.rows.keys(prefix);
  }

  /** Like `keys`, but in ascending order, and starting behind `after`. */
  sortedKeys(prefix: string, after: string | undefined): Iterable<string> {
    return this.rows.sortedKeys(prefix, after);
  }

  /** How many bytes of values a write would add. */
  growth(key: string, value: Uint8Array, expires: boolean): number {
    const replaced = this.hasValue(key) ? this.weight(key, this.rows.find(key)) : 0;
    return weightOf(key, value.length, expires) - replaced;
  }

  /**
   * Merges a row, and returns whether watchers must be notified.
   * @param isFresh whether the row was read in this generation, in which case it replaces a row of
   * an earlier generation regardless of their stamps
   */
  merge(row: SentRow, generation: number, isFresh: boolean, nowMs: number): boolean {
    const { key, stamp, expiresAt } = row;
    const { rows } = this;
    // Seed the hash with the stamp of the first row, which an attacker who chooses keys does not
    // know.
    if (rows.size === 0) rows.seed = stamp | 0;
    const known = rows.find(key);
    const knownStamp = this.stamps.get(known) as number;
    if (known !== 0 && knownStamp >= stamp) {
      if (!isFresh || rows.tagAt(known) === generation) return false;
      rows.setTag(known, generation);
      if (knownStamp === stamp) return false;
    }
    const hadValue = known !== 0 && rows.hasValueAt(known);
    const value = expiresAt !== undefined && expiresAt <= nowMs ? undefined : row.value;
    if (known !== 0) this.release(key, known);
    const slot = rows.set(key, value);
    rows.setTag(slot, generation);
    this.stamps.set(slot, stamp);
    this.expiryTimes.set(slot, expiresAt);
    this.bytes += weightOf(key, value?.length, expiresAt !== undefined);
    if (value === undefined) this.noteDeletion(key, slot, nowMs);
    else if (expiresAt !== undefined) this.expiries.set(slot, expiresAt);
    return value !== undefined || hadValue;
  }

  /** Deletes up to `limit` values that have expired, and returns their keys. */
  expire(nowMs: number, limit: number): string[] {
    const keys: string[] = [];
    while (keys.length < limit) {
      const slot = this.expiries.takeDue(nowMs);
      if (slot === undefined) break;
      const key = this.rows.keyAt(slot);
      this.release(key, slot);
      this.rows.set(key, undefined);
      this.bytes += this.weight(key, slot);
      this.noteDeletion(key, slot, nowMs);
      keys.push(key);
    }
    return keys;
  }

  /**
   * Removes up to `limit` tombstones that are older than `beforeMs`. Returns whether more are due.
   */
  forget(beforeMs: number, limit: number): boolean {
    let count = 0;
    for (const [key, atMs] of this.deletions) {
      if (atMs >= beforeMs) break;
      if (count++ === limit) return true;
      this.drop(key);
    }
    return false;
  }

  /** Removes the row of a key without leaving a tombstone. */
  drop(key: string): void {
    const slot = this.rows.find(key);
    if (slot === 0) return;
    this.release(key, slot);
    this.rows.delete(key);
  }

  /**
   * Removes the rows of earlier generations, which a reload has not found. Returns the keys that
   * had a value.
   */
  sweep(generation: number): string[] {
    const keys: string[] = [];
    for (const slot of this.rows.slots()) {
      if (this.rows.tagAt(slot) === generation) continue;
      const key = this.rows.keyAt(slot);
      if (this.rows.hasValueAt(slot)) keys.push(key);
      this.release(key, slot);
      this.rows.delete(key);
    }
    return keys;
  }

  private weight(key: string, slot: number): number {
    if (slot === 0) return 0;
    return weightOf(key, this.rows.lengthAt(slot), this.expiryTimes.get(slot) !== undefined);
  }

  private noteDeletion(key: string, slot: number, nowMs: number): void {
    this.deletions.set(key, nowMs);
    this.deletedBytes += this.weight(key, slot);
  }

  private release(key: string, slot: number): void {
    this.bytes -= this.weight(key, slot);
    if (!this.rows.hasValueAt(slot)) {
      this.deletions.delete(key);
      this.deletedBytes -= this.weight(key, slot);
    } else if (this.expiryTimes.get(slot) !== undefined) this.expiries.set(slot, undefined);
  }
}

/** `length` is the length of the value, or `undefined` for a tombstone. */
function weightOf(key: string, length: number | undefined, expires: boolean): number {
  const row = STAMP_BYTES + packedWeight(key, length ?? 0);
  if (length === undefined) return row + DELETION_BYTES + key.length;
  return expires ? row + EXPIRY_BYTES : row;
}
