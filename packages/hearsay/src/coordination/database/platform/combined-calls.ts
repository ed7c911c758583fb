/**
 * Combines concurrent calls of one kind into few statements, and keeps a row that fails from
 * failing the other calls.
 * @see docs/internals/postgres.md#combined-leases
 * @module
 */
import { waitFor } from "../../../core/kernel/index.ts";
import type { AbortOptions, Waiter } from "../../../core/kernel/index.ts";
import { realTime } from "../../../runtime/platform/real-time.ts";
import { ServiceFailure } from "../../../runtime/platform/services/service-failure.ts";
import { driverError, lockedRowError, SQLSTATE } from "./postgres-errors.ts";
import type { PostgresRow } from "./postgres-errors.ts";

/** Runs a statement. It must read `values` as late as possible, because aborted calls leave them. */
export type RunStatement = (values: string[], options: AbortOptions) => Promise<PostgresRow[]>;

interface Call extends Waiter<PostgresRow[]> {
  readonly name: string;
  /** The column `key` of the rows that answer this call. */
  readonly key: string;
  readonly json: string;
  lockedAttempts: number;
  isOver: boolean;
  /** Takes the call out of the statement that has it. */
  withdraw: (() => void) | undefined;
}

/** Leases that one PostgreSQL statement reads or writes. Further leases use the next statement. */
const MAX_COMBINED_ROWS = 128;

/** Bytes of the leases in one PostgreSQL statement. A larger record gets a statement of its own. */
const MAX_COMBINED_BYTES = 256 * 1024;

/** Attempts to write a lease whose row another session has locked. The write then fails. */
const MAX_LOCKED_ATTEMPTS = 20;
const LOCKED_PAUSE_MS = 100;

/** Rings that a node keeps out of its combined statements after a failure. It then starts again. */
const MAX_SEPARATED_RINGS = 4096;

/**
 * The second statement of healthy rings passes a statement that has a dead connection. Separated
 * rings count apart, and must not fill the pool's queue.
 */
const CONCURRENT_STATEMENTS = { healthy: 2, separated: 4 };

/** Further statements, one for each full statement that waits. 1,000 distant leases need them. */
const EXTRA_STATEMENTS = 4;

/** The square exceeds the rows of a statement, so two splits isolate a row. */
const PARTS = 12;

/** A SQLSTATE, except those of connections, standbys and resources, and Prisma's own codes. */
const MAY_CONCERN_ROW = /^(?!08|2[58]|3D|53|57P|P[1-9])(?=.*\d)[\dA-Z]{5}$/u;

/** A constraint or a trigger has raised the error. */
const CONCERNS_ROW = /^(?:23|P0)/u;

export class CombinedCalls {
  readonly #run: RunStatement;
  readonly #writes: boolean;
  readonly #waiting = new Set<Call>();
  /** After a failure, a name shares statements only with its part, until a statement succeeds. */
  readonly #parts = new Map<string, symbol>();
  readonly #running = { healthy: 0, separated: 0 };
  #isScheduled = false;

  /** @param run takes one parameter, which is a JSON array with the values of each call */
  constructor(run: RunStatement, writes: boolean) {
    this.#run = run;
    this.#writes = writes;
  }

  /**
   * Resolves with the rows that have this key. A row that is marked `locked` repeats the call.
   * @param values ASCII
   */
  call(name: string, key: string, values: string[], options: AbortOptions): Promise<PostgresRow[]> {
    return waitFor(({ resolve, reject }) => {
      const json = JSON.stringify(values);
      const state = { lockedAttempts: 0, isOver: false, withdraw: undefined };
      const call: Call = { name, key, json, resolve, reject, ...state };
      this.#enqueue(call);
      return () => {
        call.isOver = true;
        this.#waiting.delete(call);
        call.withdraw?.();
      };
    }, options);
  }

  #enqueue(call: Call): void {
    if (!call.isOver) this.#waiting.add(call);
    this.#schedule();
  }

  /** Waits for the other timers of this event-loop iteration, which renew the other leases. */
  #schedule(): void {
    if (this.#isScheduled || this.#waiting.size === 0) return;
    this.#isScheduled = true;
    realTime.setImmediate(() => {
      this.#isScheduled = false;
      for (const { name } of this.#waiting) {
        const part = this.#parts.get(name);
        const group = part === undefined ? "healthy" : "separated";
        const extra = Math.floor(this.#waiting.size / MAX_COMBINED_ROWS);
        const limit = CONCURRENT_STATEMENTS[group] + Math.min(extra, EXTRA_STATEMENTS);
        if (this.#running[group] >= limit) continue;
        this.#running[group]++;
        void this.#send(this.#take(part)).then(() => (this.#running[group]--, this.#schedule()));
      }
    });
  }

  #take(part: symbol | undefined): Call[] {
    const calls: Call[] = [];
    let bytes = 1;
    for (const call of this.#waiting) {
      if (this.#parts.get(call.name) !== part) continue;
      bytes += call.json.length + 1;
      if (calls.length > 0 && bytes > MAX_COMBINED_BYTES) break;
      this.#waiting.delete(call);
      if (calls.push(call) === MAX_COMBINED_ROWS) break;
    }
    return calls;
  }

  async #send(calls: readonly Call[]): Promise<void> {
    const controller = new AbortController();
    const options = { signal: controller.signal };
    const values = [parameterOf(calls)];
    const withdraw = (): void => {
      // The statement may still wait for a connection.
      values[0] = parameterOf(calls);
      if (calls.every(({ isOver }) => isOver)) controller.abort();
    };
    for (const call of calls) call.withdraw = withdraw;
    try {
      this.#answer(calls, await this.#run(values, options));
    } catch (error) {
      await this.#recover(calls, error, options);
    }
  }

  #answer(calls: readonly Call[], rows: readonly PostgresRow[]): void {
    for (const call of calls) {
      call.withdraw = undefined;
      this.#parts.delete(call.name);
      const own = rows.filter(({ key }) => key === call.key);
      if (own.some(({ locked }) => locked === "true")) this.#repeatLocked(call);
      else call.resolve(own);
    }
  }

  async #recover(calls: readonly Call[], error: unknown, options: AbortOptions): Promise<void> {
    const { code = "" } = driverError(error);
    const isOfRow = await this.#concernsRow(code, calls.length, options);
    // Repeating a swap that has committed would report a refusal.
    const mayRepeat = isOfRow && error instanceof ServiceFailure && !error.mayHaveRun;
    // One slow row may have used up the time of all calls. In an outage, rings only try to read.
    if (isOfRow || (this.#writes && options.signal?.aborted === true)) this.#separate(calls);
    for (const call of calls) {
      call.withdraw = undefined;
      if (mayRepeat && calls.length > 1) this.#enqueue(call);
      else if (mayRepeat && code === SQLSTATE.lockNotAvailable) this.#repeatLocked(call);
      else call.reject(error);
    }
  }

  /** A timeout or a denial may concern the whole table. The statement then fails without rows too. */
  async #concernsRow(code: string, count: number, options: AbortOptions): Promise<boolean> {
    if (!MAY_CONCERN_ROW.test(code)) return false;
    if (CONCERNS_ROW.test(code)) return true;
    if (count === 1) return code === SQLSTATE.lockNotAvailable;
    return this.#run([parameterOf([])], options).then(
      () => true,
      () => false,
    );
  }

  #separate(calls: readonly Call[]): void {
    if (this.#parts.size + calls.length > MAX_SEPARATED_RINGS) this.#parts.clear();
    const parts = Array.from({ length: PARTS }, () => Symbol());
    for (const [i, { name }] of calls.entries()) this.#parts.set(name, parts[i % PARTS]!);
  }

  #repeatLocked(call: Call): void {
    if (++call.lockedAttempts >= MAX_LOCKED_ATTEMPTS) call.reject(lockedRowError());
    else if (!call.isOver) realTime.setTimeout(() => this.#enqueue(call), LOCKED_PAUSE_MS);
  }
}

function parameterOf(calls: readonly Call[]): string {
  return `[${calls.flatMap(({ isOver, json }) => (isOver ? [] : json)).join(",")}]`;
}
