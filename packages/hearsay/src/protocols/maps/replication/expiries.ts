/**
 * The values of a map that have a time to live, by the time at which they are gone.
 *
 * When this time comes, each node turns the row into a deletion by itself. Nothing is sent: the row keeps its number, and so it is
 * the same on all nodes before and after.
 * @module
 */
import { SlotDeadlines } from "../crdt/index.ts";
import type { PackedRows, Row } from "../crdt/index.ts";
import { Deadlines } from "../../../core/kernel/index.ts";
import type { Instant } from "../../../core/kernel/index.ts";
import type { SharedCrdt } from "./kinds/map-kind.ts";

export interface Expiries {
  /** A row has come into the map. */
  added(row: Row<unknown>): void;
  /** A deletion is forgotten. */
  forgot(row: Row<unknown>, map: SharedCrdt): void;
  /** Deletes values whose time is over. Returns their keys, in an order that does not depend on when each of them was set. */
  expire(map: SharedCrdt, nowMs: number): string[];
}

/** For packed rows, of which a key has only one. */
export class SlotExpiries implements Expiries {
  readonly #rows: PackedRows;
  readonly #due = new SlotDeadlines();

  constructor(rows: PackedRows) {
    this.#rows = rows;
  }

  added({ value, expires }: Row<unknown>): void {
    this.#due.set(this.#rows.changedSlot, value === undefined ? undefined : expires);
  }

  /** A deletion has no deadline. */
  forgot(): void {}

  expire(map: SharedCrdt, nowMs: number): string[] {
    const expired: string[] = [];
    for (let slot = this.#due.takeDue(nowMs); slot !== undefined; slot = this.#due.takeDue(nowMs)) {
      const row = this.#rows.at(slot);
      if (map.expire(row)) expired.push(row.key);
    }
    return expired.sort();
  }
}

export class KeyExpiries implements Expiries {
  /** By key: the time from which on one of its values is gone, in ms since 1970. */
  readonly #due = new Deadlines<string>();

  added({ key, expires }: Row<unknown>): void {
    if (expires !== undefined && expires < this.#due.get(key)) {
      this.#due.set(key, expires as Instant);
    }
  }

  /** The key must not stay here until a value that is long gone would have expired. */
  forgot(row: Row<unknown>, map: SharedCrdt): void {
    const isAwaited = (other: Row<unknown>): boolean =>
      other !== row && other.expires !== undefined;
    if (!map.rowsAt(row.key).some(isAwaited)) this.#due.delete(row.key);
  }

  expire(map: SharedCrdt, nowMs: number): string[] {
    const expired = new Set<string>();
    const later: Row<unknown>[] = [];
    let key = this.#due.takeDue(nowMs as Instant);
    for (; key !== undefined; key = this.#due.takeDue(nowMs as Instant)) {
      for (const row of map.rowsAt(key)) {
        if (row.expires === undefined) continue;
        if (row.expires > nowMs) later.push(row);
        else if (map.expire(row)) expired.add(key);
      }
    }
    for (const row of later) this.added(row);
    return [...expired].sort();
  }
}
