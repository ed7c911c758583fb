/**
 * The values of a map that have a time to live, ordered by their expiry.
 *
 * At the expiry time, each node independently turns the row into a tombstone. No message is needed:
 * the row keeps its sequence number, so it is identical on all nodes before and after. Large
 * numbers of values expire in steps, so that they do not block the event loop.
 *
 * A wrong clock can expire a value early. A replica that finds such a tombstone removes its expiry
 * time. The row then differs from the copies that still have the value, and loses against them
 * (`addsExpiry`), so the next comparison restores the value.
 * @module
 */
import { SlotDeadlines, stampMs } from "../../crdt/index.ts";
import type { PackedRows, Row, Sibling } from "../../crdt/index.ts";
import { Deadlines } from "../../../core/kernel/index.ts";
import type { Instant } from "../../../core/kernel/index.ts";
import type { SharedCrdt } from "./kinds/map-kind.ts";

/** A step that handles this many keys takes a few milliseconds. */
const STEP_KEYS = 512;
/** The number of fractions of a millisecond that a double can represent in a Unix timestamp. */
const FRACTIONS = 4096;
/** Replicas expire a value within about this time of each other, even if their clocks are right. */
const EARLY_MS = 1000;

export abstract class Expiries {
  /** The shortest time to live among the rows that the map has had. */
  shortestLifeMs: number = Infinity;
  /**
   * No tombstone has a later expiry time than this, except those that `#review` has not reached
   * yet.
   */
  #latestExpiredMs = 0;
  #review: Iterator<readonly Row<unknown>[]> | undefined;

  get isReviewing(): boolean {
    return this.#review !== undefined;
  }

  /** The time at which the next value is due, as `dueAt` computes it. */
  abstract get next(): number;

  added(row: Row<unknown>): void {
    const { order, expires, arrived } = row;
    const hasValue = this.hasValue(row);
    this.schedule(row, hasValue ? dueAt(row) : undefined);
    if (expires === undefined) return;
    if (!hasValue) this.#latestExpiredMs = Math.max(this.#latestExpiredMs, expires);
    // If `arrived` is set, the stamp does not show when the row was written.
    if (arrived === undefined)
      this.shortestLifeMs = Math.min(this.shortestLifeMs, expires - stampMs(order));
  }

  /**
   * Removes the expiry time from a tombstone that has expired too early. See the module comment.
   */
  withoutEarlyExpiry(row: Row<unknown>, nowMs: number): Row<unknown> {
    const { key, replica, number, order, value, expires = 0 } = row;
    if (expires <= nowMs + EARLY_MS || this.hasValue(row)) return row;
    // `arrived` keeps the tombstone for as long as `expires` would.
    return { key, replica, number, order, value, arrived: expires };
  }

  /** If the clock has been set back, applies `withoutEarlyExpiry` to the next keys of the map. */
  review(map: SharedCrdt, nowMs: number): void {
    if (this.#latestExpiredMs > nowMs + EARLY_MS) {
      this.#latestExpiredMs = nowMs + EARLY_MS;
      this.#review = map.scan();
    }
    for (let i = 0; i < STEP_KEYS && this.#review !== undefined; i++) {
      const next = this.#review.next();
      if (next.done === true) this.#review = undefined;
      for (const row of next.done === true ? [] : next.value) {
        const revised = this.withoutEarlyExpiry(row, nowMs);
        if (revised !== row) map.reviseTombstone(row, revised);
      }
    }
  }

  /** Called when a tombstone is garbage-collected. */
  forgot(_row: Row<unknown>, _map: SharedCrdt): void {}

  /**
   * Deletes the next values that have expired, and returns their keys. The result does not depend
   * on the order of the writes, because a restored map has lost that order.
   */
  expire(map: SharedCrdt, nowMs: number): string[] {
    const keys: string[] = [];
    let [count, last] = [0, -Infinity];
    while (this.next <= nowMs && (count++ < STEP_KEYS || this.next === last)) {
      last = this.next;
      const key = this.expireNext(map, nowMs);
      if (key !== undefined) keys.push(key);
    }
    return keys.sort();
  }

  protected abstract hasValue(row: Row<unknown>): boolean;

  /** `at` is `undefined` if the row has no value that expires. */
  protected abstract schedule(row: Row<unknown>, at: number | undefined): void;

  /** Expires the next due value. Returns its key if the key has lost a value. */
  protected abstract expireNext(map: SharedCrdt, nowMs: number): string | undefined;
}

/** The expiries of packed rows, where each key has only one row. */
export class SlotExpiries extends Expiries {
  readonly #rows: PackedRows;
  readonly #due = new SlotDeadlines();

  constructor(rows: PackedRows) {
    super();
    this.#rows = rows;
  }

  protected hasValue({ value }: Row<unknown>): boolean {
    return value !== undefined;
  }

  protected schedule(_row: Row<unknown>, at: number | undefined): void {
    this.#due.set(this.#rows.changedSlot, at);
  }

  get next(): number {
    return this.#due.next;
  }

  protected expireNext(map: SharedCrdt, nowMs: number): string | undefined {
    const row = this.#rows.at(this.#due.takeDue(nowMs) as number);
    return map.expire(row) ? row.key : undefined;
  }
}

/** The expiries of the rows of observed-remove maps. */
export class KeyExpiries extends Expiries {
  /** For each key, the time at which the first of its values expires. */
  readonly #due = new Deadlines<string>();

  protected hasValue({ value }: Row<unknown>): boolean {
    return (value as Sibling<unknown>)?.value !== undefined;
  }

  protected schedule(row: Row<unknown>, at: number | undefined): void {
    if (at !== undefined && at < this.#due.get(row.key)) this.#due.set(row.key, at as Instant);
  }

  /**
   * Removes the key's deadline immediately, instead of keeping it until the expiry time of a value
   * that no longer exists.
   */
  override forgot(row: Row<unknown>, map: SharedCrdt): void {
    const isAwaited = (other: Row<unknown>): boolean =>
      other !== row && other.expires !== undefined;
    if (!map.rowsAt(row.key).some(isAwaited)) this.#due.delete(row.key);
  }

  get next(): number {
    return this.#due.next;
  }

  protected expireNext(map: SharedCrdt, nowMs: number): string | undefined {
    const key = this.#due.takeDue(nowMs as Instant) as string;
    const expired = map.rowsAt(key).filter((row) => hasExpired(row, nowMs) && map.expire(row));
    for (const row of map.rowsAt(key)) this.added(row);
    return expired.length > 0 ? key : undefined;
  }
}

export function hasExpired({ expires = Infinity }: Row<unknown>, nowMs: number): boolean {
  return expires <= nowMs;
}

/**
 * Returns the deadline of a row. Rows that expire in the same millisecond are spread over its
 * fractions, so that a step can end between them.
 */
export function dueAt({ expires, number }: Row<unknown>): number | undefined {
  return expires === undefined ? undefined : expires - (number % FRACTIONS) / FRACTIONS;
}
