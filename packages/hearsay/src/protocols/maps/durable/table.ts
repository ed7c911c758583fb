/**
 * The rows of one durable map at one node: last-writer-wins registers, ordered by the database's stamps.
 * @module
 */
import { Deadlines, stateClass } from "../../../core/kernel/index.ts";
import type { Instant } from "../../../core/kernel/index.ts";
import type { SentRow } from "./wire.ts";

export interface CachedRow {
  readonly stamp: number;
  /** `undefined` after a deletion, and once the value has expired. */
  value: Uint8Array | undefined;
  readonly expiresAt: number | undefined;
  /** The reload during or after which the row arrived. */
  generation: number;
}

/** Estimates of V8's memory for a row, for its array of bytes, and for its place among the expiries. */
const [ROW_BYTES, VALUE_BYTES, EXPIRY_BYTES] = [128, 208, 160];

export class DurableTable {
  static {
    stateClass("DurableTable", this);
  }

  /** The estimated memory of all rows. */
  bytes = 0;
  private readonly rows = new Map<string, CachedRow>();
  /** When each row without a value lost it or arrived, by the database's clock, the oldest first. */
  private readonly deletions = new Map<string, number>();
  /** By the database's clock. */
  private readonly expiries = new Deadlines<string>();

  /** Number of keys with a value. */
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

  row(key: string): Readonly<CachedRow> | undefined {
    return this.rows.get(key);
  }

  /** The value of a key, as a list of at most one. */
  values(key: string): readonly Uint8Array[] {
    const value = this.rows.get(key)?.value;
    return value === undefined ? [] : [value];
  }

  /** Keys that have a value. */
  *keys(): Iterable<string> {
    for (const [key, { value }] of this.rows) if (value !== undefined) yield key;
  }

  /** How many bytes a write would add. */
  growth(key: string, value: Uint8Array, expires: boolean): number {
    return weightOf(key, value, expires) - this.weight(key);
  }

  /**
   * Returns whether watchers must be told.
   * @param isFresh the row was read in this generation, so it replaces a row of an earlier one whatever their stamps
   */
  merge(row: SentRow, generation: number, isFresh: boolean, nowMs: number): boolean {
    const { key, stamp, expiresAt } = row;
    const known = this.rows.get(key);
    if (known !== undefined && known.stamp >= stamp) {
      if (!isFresh || known.generation === generation) return false;
      known.generation = generation;
      if (known.stamp === stamp) return false;
    }
    const value = expiresAt !== undefined && expiresAt <= nowMs ? undefined : row.value;
    if (known !== undefined) this.release(key);
    this.rows.set(key, { stamp, value, expiresAt, generation });
    this.bytes += weightOf(key, value, expiresAt !== undefined);
    if (value === undefined) this.deletions.set(key, nowMs);
    else if (expiresAt !== undefined) this.expiries.set(key, expiresAt as Instant);
    return value !== undefined || known?.value !== undefined;
  }

  /** Deletes up to `limit` values that have expired, and returns their keys. */
  expire(nowMs: number, limit: number): string[] {
    const keys: string[] = [];
    while (keys.length < limit) {
      const key = this.expiries.takeDue(nowMs as Instant);
      if (key === undefined) break;
      this.release(key);
      (this.rows.get(key) as CachedRow).value = undefined;
      this.bytes += this.weight(key);
      this.deletions.set(key, nowMs);
      keys.push(key);
    }
    return keys;
  }

  /** Forgets the deletions from before this time. */
  forget(beforeMs: number): void {
    for (const [key, atMs] of this.deletions) {
      if (atMs >= beforeMs) return;
      this.release(key);
      this.rows.delete(key);
    }
  }

  /** Removes the rows of earlier generations, which a reload has not found. Returns the keys that had a value. */
  sweep(generation: number): string[] {
    const keys: string[] = [];
    this.rows.forEach((row, key) => {
      if (row.generation === generation) return;
      if (row.value !== undefined) keys.push(key);
      this.release(key);
      this.rows.delete(key);
    });
    return keys;
  }

  private weight(key: string): number {
    const row = this.rows.get(key);
    return row === undefined ? 0 : weightOf(key, row.value, row.expiresAt !== undefined);
  }

  private release(key: string): void {
    this.bytes -= this.weight(key);
    this.deletions.delete(key);
    this.expiries.delete(key);
  }
}

function weightOf(key: string, value: Uint8Array | undefined, expires: boolean): number {
  const row = ROW_BYTES + 2 * key.length;
  return value === undefined
    ? row
    : row + VALUE_BYTES + value.length + (expires ? EXPIRY_BYTES : 0);
}
