/**
 * Counters: each replica adds to a sum of its own, the value is the sum of the sums.
 *
 *     ann 3   bob 5   cee 1     = 9
 *
 * A sum is a row under its replica's name, and the greater number is the newer sum. As only the replica itself writes it,
 * sums may fall as well as rise: where Shapiro, Preguiça, Baquero and Zawirski (2011) need two grow-only
 * counters for a PN-counter, a numbered sum does.
 * @module
 */
import { checkInteger, HearsayError } from "../../core/kernel/index.ts";
import type { AbsorbedSum, Delta, RefusalReason, Row } from "./delta-crdt.ts";
import { runsOf } from "./dots.ts";
import { OrderedStore } from "./ordered-store.ts";

/** Greatest sum of a counter: the greatest safe integer. */
const MAX_SUM = Number.MAX_SAFE_INTEGER;

abstract class Counter extends OrderedStore<number> {
  /** Exact also while it is greater than any safe integer. */
  #sum = 0n;

  /** The sum of all known additions of all replicas. */
  value(): number {
    return Number(this.#sum);
  }

  /** What one replica has added. */
  of(replica: string): number {
    return this.row(replica)?.value ?? 0;
  }

  protected override replaced(known: Row<number> | undefined, row: Row<number> | undefined): void {
    this.#sum += BigInt(row?.value ?? 0) - BigInt(known?.value ?? 0);
  }

  /** Each replica writes its own sum alone. */
  protected override refusal(row: Row<number>): RefusalReason | undefined {
    const { key, replica, number, order, value } = row;
    const isOwn = key === replica && order === number && Number.isSafeInteger(value);
    return isOwn ? undefined : "illFormed";
  }

  /** @throws HearsayError `ERR_STATE` when the sum of this replica would be no safe integer. */
  protected add(amount: number): Delta<number> {
    const { replica } = this;
    // A sum that was lost with a state must not be less than one that others have.
    return this.write(replica, this.seen.highest(replica) + 1, this.#sumWith(replica, amount));
  }

  /** Adds to a sum under another name, which only this replica writes. @throws HearsayError `ERR_STATE` */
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
 * A sum that has become part of another row is emptied. That is a deletion, and is forgotten like one.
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
   * These rows, and the emptied sums that they contain. Builds before 0.2 added the sum of a leaving node to their own, and snapshots can still hold such rows. A
   * replica that has missed that would otherwise count it twice.
   */
  withImplied(rows: readonly Row<number>[]): readonly Row<number>[] {
    const emptied = rows.flatMap(({ absorbed = [] }) => absorbed).map(emptiedRow);
    return [...rows, ...emptied.filter((row) => !this.covers(row))];
  }

  /** Forgets sums that were emptied before this time; returns how many. */
  forget(beforeMs: number): number {
    const keys = Array.from(this.rows(), ({ key }) => key);
    return this.forgetWhere(keys, (row) => this.isForgotten(row, beforeMs));
  }

  /** Whether a sum was emptied before this time. */
  isForgotten({ value, arrived }: Row<number>, beforeMs: number): boolean {
    return value === 0 && arrived !== undefined && arrived < beforeMs;
  }

  /** Whether a sum was emptied, and that is forgotten. */
  wasDeleted({ key, replica, number }: Row<number>): boolean {
    return !this.holds(key) && this.seen.has(replica, number);
  }

  /** Empties such a sum, at replicas that still have it. */
  deleteAgain({ replica }: Row<number>, nowMs: number): void {
    this.put(emptiedRow({ replica, number: this.seen.highest(replica) + 1, arrived: nowMs }));
  }

  /** Emptied sums are never forgotten early. */
  middleDeletionMs(): number {
    return 0;
  }
}

/** The row of a sum after so many additions. */
export function sumRow(name: string, number: number, value: number): Row<number> {
  return { key: name, replica: name, number, order: number, value };
}

/** The row of a sum that was emptied. */
export function emptiedRow({ replica, number, arrived }: AbsorbedSum): Row<number> {
  return { ...sumRow(replica, number, 0), arrived };
}
