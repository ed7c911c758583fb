/**
 * Counters. Each replica adds to its own sum, and the counter's value is the total of all sums.
 *
 *     ann 3   bob 5   cee 1     = 9
 *
 * Each sum is a row keyed by its replica's name, and the row with the higher sequence number wins.
 * Only that replica writes the row, so a sum can decrease as well as increase. One versioned sum
 * thus replaces the two grow-only counters of the PN-counter by Shapiro, Preguiça, Baquero and
 * Zawirski (2011).
 * @module
 */
import { checkInteger, HearsayError } from "../../core/kernel/index.ts";
import type { AbsorbedSum, Delta, RefusalReason, Row } from "./delta-crdt.ts";
import { runsOf } from "./dots.ts";
import { OrderedStore } from "./ordered-store.ts";

/** The greatest sum of a counter, which is the greatest safe integer. */
const MAX_SUM = Number.MAX_SAFE_INTEGER;

abstract class Counter extends OrderedStore<number> {
  /** The total is a bigint, so that it stays exact even while it exceeds the safe integers. */
  #sum = 0n;

  /** The sum of all known additions of all replicas. */
  value(): number {
    return Number(this.#sum);
  }

  /** Returns the sum that the given replica has added. */
  of(replica: string): number {
    return this.row(replica)?.value ?? 0;
  }

  protected override replaced(known: Row<number> | undefined, row: Row<number> | undefined): void {
    this.#sum += BigInt(row?.value ?? 0) - BigInt(known?.value ?? 0);
  }

  /** Refuses a row unless it is the sum of the replica that wrote it. */
  protected override refusal(row: Row<number>): RefusalReason | undefined {
    const { key, replica, number, order, value } = row;
    const isOwn = key === replica && order === number && Number.isSafeInteger(value);
    return isOwn ? undefined : "illFormed";
  }

  /** @throws HearsayError `ERR_STATE` if this replica's sum would no longer be a safe integer */
  protected add(amount: number): Delta<number> {
    const { replica } = this;
    // The order is the write's sequence number, so the new sum wins over any earlier sum that other
    // replicas still have, even if this replica has lost that row.
    return this.write(replica, this.seen.highest(replica) + 1, this.#sumWith(replica, amount));
  }

  /**
   * Adds to a sum that is stored under another name, and that only this replica writes.
   * @throws HearsayError `ERR_STATE`
   */
  protected addTo(name: string, amount: number): Delta<number> {
    const known = this.row(name);
    const row = sumRow(name, (known?.number ?? 0) + 1, this.#sumWith(name, amount));
    this.put(row);
    return { context: runsOf(row, known), rows: [row], floor: this.floor };
  }

  protected put(row: Row<number>): void {
    this.join([row]);
    this.seen.add(row.replica, row.number);
  }

  #sumWith(name: string, amount: number): number {
    const sum = this.of(name) + amount;
    if (Math.abs(sum) <= MAX_SUM) return sum;
    throw new HearsayError("ERR_STATE", `amount: adding ${amount} would overflow the counter`);
  }
}

/** A grow-only counter, for example of requests served or bytes sent. */
export class GCounter extends Counter {
  /** @throws HearsayError `ERR_OPTION`, `ERR_STATE` */
  increment(amount = 1): Delta<number> {
    checkInteger("amount", amount, 1, MAX_SUM);
    return this.add(amount);
  }
}

/**
 * A counter that goes up and down, for example of open sessions. It may fall below zero when
 * replicas decrement it concurrently.
 *
 * A sum that another row has absorbed is emptied. The emptied row is a tombstone, and is
 * garbage-collected like any other.
 */
export class PNCounter extends Counter {
  /** @throws HearsayError `ERR_OPTION`, `ERR_STATE` */
  increment(amount = 1): Delta<number> {
    checkInteger("amount", amount, 1, MAX_SUM);
    return this.add(amount);
  }

  /** @throws HearsayError `ERR_OPTION`, `ERR_STATE` */
  decrement(amount = 1): Delta<number> {
    checkInteger("amount", amount, 1, MAX_SUM);
    return this.add(-amount);
  }

  /**
   * Returns the given rows, plus the tombstones of the sums that those rows have absorbed. In
   * versions before 0.2, a node added the sum of a leaving node to its own sum, and snapshots can
   * still hold such rows. Without the tombstone, a replica that missed the transfer would count the
   * sum twice.
   */
  withImplied(rows: readonly Row<number>[]): readonly Row<number>[] {
    const emptied = rows.flatMap(({ absorbed = [] }) => absorbed).map(emptiedRow);
    return [...rows, ...emptied.filter((row) => !this.covers(row))];
  }

  /**
   * Removes the tombstones of sums that were emptied before `beforeMs`, and returns their number.
   */
  forget(beforeMs: number): number {
    const keys = Array.from(this.rows(), ({ key }) => key);
    return this.forgetWhere(keys, (row) => this.isForgotten(row, beforeMs));
  }

  /** Whether the row is the tombstone of a sum that was emptied before `beforeMs`. */
  isForgotten({ value, arrived }: Row<number>, beforeMs: number): boolean {
    return value === 0 && arrived !== undefined && arrived < beforeMs;
  }

  /** Whether a sum was emptied and its tombstone has been garbage-collected. */
  wasDeleted({ key, replica, number }: Row<number>): boolean {
    return !this.holds(key) && this.seen.has(replica, number);
  }

  /**
   * Creates a new tombstone for a sum for which `wasDeleted` is true, so that replicas that still
   * have the sum remove it.
   */
  deleteAgain({ replica }: Row<number>, nowMs: number): void {
    this.put(emptiedRow({ replica, number: this.seen.highest(replica) + 1, arrived: nowMs }));
  }

  /** Returns 0, because the tombstones of emptied sums are never garbage-collected early. */
  middleDeletionMs(): number {
    return 0;
  }
}

/** Returns the row of a sum after the given number of additions. */
export function sumRow(name: string, number: number, value: number): Row<number> {
  return { key: name, replica: name, number, order: number, value };
}

/** Returns the tombstone of a sum that was emptied. */
export function emptiedRow({ replica, number, arrived }: AbsorbedSum): Row<number> {
  return { ...sumRow(replica, number, 0), arrived };
}
