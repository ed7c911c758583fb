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
import { checkInteger, HearsayError } from "../kernel/index.ts";
import type { AbsorbedSum, Delta, RefusalReason, Row } from "./delta-crdt.ts";
import { DotSet } from "./dots.ts";
import { MAX_ABSORBED_SUMS } from "./limits.ts";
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
  protected add(amount: number, absorbed?: readonly AbsorbedSum[]): Delta<number> {
    const { replica } = this;
    const sum = this.of(replica) + amount;
    if (Math.abs(sum) > MAX_SUM) {
      throw new HearsayError("ERR_STATE", `amount: ${amount} more is more than a counter can hold`);
    }
    // A sum that was lost with a state must not be less than one that others have.
    return this.write(replica, this.seen.highest(replica) + 1, sum, absorbed && { absorbed });
  }
}

/** Counts up: requests served, bytes sent. */
export class GCounter extends Counter {
  /** @throws HearsayError `ERR_OPTION`, `ERR_STATE` */
  increment(amount = 1): Delta<number> {
    checkInteger("amount", amount, 1, MAX_SUM);
    return this.add(amount);
  }
}

/** Counts up and down: sessions open, seats taken. It may fall below zero when replicas count down at once. */
export class PNCounter extends Counter {
  /**
   * Ends the sum of this replica, for another one to go on with it. Until that has happened, this one cannot count.
   *
   *     ann 3, final    bob 5      bob takes over      ann 0    bob 8      ann is forgotten
   *
   * Send the result to one replica only: each one that is asked takes the sum over.
   */
  handOver(nowMs: number): Delta<number> | undefined {
    const own = this.row(this.replica);
    if (own === undefined || own.arrived !== undefined) return undefined;
    return this.#writeRow(this.replica, own.value ?? 0, nowMs, own.absorbed);
  }

  /** Adds the final sum of another replica to that of this one, once. */
  takeOver(rows: readonly Row<number>[], nowMs: number): Delta<number> | undefined {
    const [row] = rows;
    const isFinal = row?.arrived !== undefined && row.value !== 0 && row.replica !== this.replica;
    const known = this.row(row?.key ?? "");
    if (!isFinal || known?.number !== row.number || this.#isFinal()) return undefined;
    const { replica, absorbed = [] } = row;
    const taken = { replica, number: this.seen.highest(replica) + 1, arrived: nowMs };
    const own = this.add(known.value ?? 0, [taken, ...absorbed]);
    const emptied = this.#writeRow(row.replica, 0, nowMs);
    const context = DotSet.from(own.context);
    context.addAll(DotSet.from(emptied.context));
    return { ...own, context: context.toRuns(), rows: [...own.rows, ...emptied.rows] };
  }

  /**
   * These rows, and the emptied sums that they contain. A replica that has missed a takeover would otherwise count a sum twice: under
   * its old name, and in every later row of its heir.
   */
  withImplied(rows: readonly Row<number>[]): readonly Row<number>[] {
    const emptied = rows.flatMap(({ absorbed = [] }) => absorbed.map(emptiedRow));
    return [...rows, ...emptied.filter((row) => !this.covers(row))];
  }

  /** Forgets replicas whose sums others have taken over; returns how many. */
  forget(beforeMs: number): number {
    const keys = Array.from(this.rows(), ({ key }) => key);
    return this.forgetWhere(keys, (row) => this.isForgotten(row, beforeMs));
  }

  /** Whether a replica's sum was taken over before this time. */
  isForgotten({ value, arrived }: Row<number>, beforeMs: number): boolean {
    return value === 0 && arrived !== undefined && arrived < beforeMs;
  }

  /** Whether the sum of a replica was taken over, and that is forgotten. */
  wasDeleted({ key, replica, number }: Row<number>): boolean {
    return !this.holds(key) && this.seen.has(replica, number);
  }

  /** Deletes a sum that was taken over, at replicas that still have it. */
  deleteAgain({ replica }: Row<number>, nowMs: number): void {
    this.#writeRow(replica, 0, nowMs);
  }

  /** None is remembered. */
  middleDeletionMs(): number {
    return 0;
  }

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

  protected override add(amount: number, taken: readonly AbsorbedSum[] = []): Delta<number> {
    if (this.#isFinal()) {
      throw new HearsayError("ERR_STATE", "this node leaves: others go on with what it has added");
    }
    const remembered = [...taken, ...(this.row(this.replica)?.absorbed ?? [])].filter(
      ({ replica }) => this.holds(replica),
    );
    const latest = remembered.sort((a, b) => b.arrived - a.arrived).slice(0, MAX_ABSORBED_SUMS);
    return super.add(amount, latest.length === 0 ? undefined : latest);
  }

  /** Whether this replica has handed its sum over, and no other has taken it yet. */
  #isFinal(): boolean {
    const own = this.row(this.replica);
    return own?.arrived !== undefined && own.value !== 0;
  }

  /** A sum that ends, under the next number of its replica. */
  #writeRow(
    replica: string,
    value: number,
    arrived: number,
    absorbed?: readonly AbsorbedSum[],
  ): Delta<number> {
    const number = this.seen.highest(replica) + 1;
    const row = {
      key: replica,
      replica,
      number,
      order: number,
      value,
      arrived,
      ...(absorbed && { absorbed }),
    };
    this.join([row]);
    this.seen.add(replica, number);
    return { context: [[replica, [number, number]]], rows: [row], floor: this.floor };
  }
}

function emptiedRow({ replica, number, arrived }: AbsorbedSum): Row<number> {
  return { key: replica, replica, number, order: number, value: 0, arrived };
}
