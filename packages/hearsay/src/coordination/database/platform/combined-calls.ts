/**
 * Combines concurrent calls of one kind into few statements, and keeps an error in one row from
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

/**
 * Runs a statement. It must read `values` as late as possible, because aborted calls are removed
 * from them.
 */
export type RunStatement = (values: string[], options: AbortOptions) => Promise<PostgresRow[]>;

interface Call extends Waiter<PostgresRow[]> {
  readonly name: string;
  /** The value of the column `key` in the rows that answer this call. */
  readonly key: string;
  readonly json: string;
  lockedAttempts: number;
  isFinished: boolean;
  /** Removes the call from the statement that contains it. */
  withdraw: (() => void) | undefined;
}

/**
 * The maximum number of leases that one PostgreSQL statement reads or writes. Further leases use
 * the next statement.
 */
const MAX_COMBINED_ROWS = 128;

/**
 * The maximum size of the leases in one PostgreSQL statement, in bytes. A larger record gets a
 * statement of its own.
 */
const MAX_COMBINED_BYTES = 256 * 1024;

/**
 * The maximum number of attempts to write a lease whose row another session has locked. After that,
 * the write fails.
 */
const MAX_LOCKED_ATTEMPTS = 20;
const LOCKED_PAUSE_MS = 100;

/**
 * The maximum number of rings that a node keeps out of its combined statements after a failure.
 * Beyond the limit, the node forgets these rings and combines their calls again.
 */
const MAX_SEPARATED_RINGS = 4096;

/**
 * Healthy rings may run a second statement, so that a statement on a dead connection does not block
 * them. Separated rings have their own limit, which keeps them from filling the pool's queue.
 */
const CONCURRENT_STATEMENTS = { healthy: 2, separated: 4 };

/**
 * The number of additional concurrent statements, one for each full batch of waiting calls. They
 * are needed for 1,000 leases on a distant database.
 */
const EXTRA_STATEMENTS = 4;

/**
 * The number of parts into which a failed statement is split. Its square exceeds
 * `MAX_COMBINED_ROWS`, so two splits isolate a row.
 */
const PARTS = 12;

/**
 * Matches the SQLSTATE codes that a single row may have caused. It excludes the codes for
 * connections, standbys and resources, and Prisma's own codes.
 */
const MAY_CONCERN_ROW = /^(?!08|2[58]|3D|53|57P|P[1-9])(?=.*\d)[\dA-Z]{5}$/u;

/** Matches the errors that a constraint or a trigger raises. */
const CONCERNS_ROW = /^(?:23|P0)/u;

export class CombinedCalls {
  readonly #run: RunStatement;
  readonly #writes: boolean;
  readonly #waiting = new Set<Call>();
  /**
   * The part to which each name was assigned after a failure. Until one of its statements succeeds,
   * a name shares statements only with the names of the same part.
   */
  readonly #parts = new Map<string, symbol>();
  readonly #running = { healthy: 0, separated: 0 };
  #isScheduled = false;

  /** @param run takes one parameter, which is a JSON array with the values of each call */
  constructor(run: RunStatement, writes: boolean) {
    this.#run = run;
    this.#writes = writes;
  }

  /**
   * Resolves with the rows that have this key. If a row is marked as `locked`, the call is
   * repeated.
   * @param values the parameters, which must be ASCII
   */
  call(name: string, key: string, values: string[], options: AbortOptions): Promise<PostgresRow[]> {
    return waitFor(({ resolve, reject }) => {
      const json = JSON.stringify(values);
      const state = { lockedAttempts: 0, isFinished: false, withdraw: undefined };
      const call: Call = { name, key, json, resolve, reject, ...state };
      this.#enqueue(call);
      return () => {
        call.isFinished = true;
        this.#waiting.delete(call);
        call.withdraw?.();
      };
    }, options);
  }

  #enqueue(call: Call): void {
    if (!call.isFinished) this.#waiting.add(call);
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
      // Update the parameter, because the statement may still be waiting for a connection.
      values[0] = parameterOf(calls);
      if (calls.every(({ isFinished }) => isFinished)) controller.abort();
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
    // Repeat only a statement that has certainly not run, because repeating a committed swap would
    // report a conflict.
    const mayRepeat = isOfRow && error instanceof ServiceFailure && !error.mayHaveRun;
    // A write that timed out is also split, because one slow row may have used up the time of all
    // calls. Reads are not split, because during an outage rings only try to read.
    if (isOfRow || (this.#writes && options.signal?.aborted === true)) this.#separate(calls);
    for (const call of calls) {
      call.withdraw = undefined;
      if (mayRepeat && calls.length > 1) this.#enqueue(call);
      else if (mayRepeat && code === SQLSTATE.lockNotAvailable) this.#repeatLocked(call);
      else call.reject(error);
    }
  }

  /**
   * Whether an error was caused by a row. A timeout or a denied permission may concern the whole
   * table, in which case the statement also fails without any rows.
   */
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
    else if (!call.isFinished) realTime.setTimeout(() => this.#enqueue(call), LOCKED_PAUSE_MS);
  }
}

function parameterOf(calls: readonly Call[]): string {
  return `[${calls.flatMap(({ isFinished, json }) => (isFinished ? [] : json)).join(",")}]`;
}
