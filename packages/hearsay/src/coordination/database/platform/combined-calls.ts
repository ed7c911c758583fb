/**
 * Combines concurrent calls of one kind into few statements, and keeps an error in one row from
 * failing the other calls.
 * @see docs/internals/postgres.md#combined-leases
 * @module
 */
import { MINUTE_MS, waitFor } from "../../../core/kernel/index.ts";
import type { AbortOptions, Waiter } from "../../../core/kernel/index.ts";
import { realTime } from "../../../runtime/platform/real-time.ts";
import { ServiceFailure } from "../../../runtime/platform/services/service-failure.ts";
import { LateStatements } from "./late-statements.ts";
import { driverError, isRowRejection, lockedRowError, SQLSTATE } from "./postgres-errors.ts";
import type { PostgresRow } from "./postgres-errors.ts";

/**
 * Runs a statement. It must read `values` as late as possible, because aborted calls are removed
 * from them.
 */
export type RunStatement = (values: string[], options: AbortOptions) => Promise<PostgresRow[]>;

/** The statements for one kind of call. */
export interface LeaseStatements {
  /** An update must be idempotent, because it is repeated if it is late. */
  readonly kind: "read" | "insert" | "update";
  /** Takes one parameter, which is a JSON array with the values of each call. */
  readonly combined: RunStatement;
  /** Takes the values of one call. */
  readonly plain: RunStatement;
  /** Whether `plain` would read only its own row. It never rejects. */
  usesIndex(values: string[], options: AbortOptions): Promise<boolean>;
  /** Resolves with the indexes of the calls that `combined` rejects. It never rejects. */
  findRejected(parameter: string, options: AbortOptions): Promise<number[]>;
}

interface Call extends Waiter<PostgresRow[]> {
  readonly name: string;
  /** The value of the column `key` in the rows that answer this call. */
  readonly key: string;
  readonly values: string[];
  readonly json: string;
  readonly options: AbortOptions;
  readonly calledAt: number;
  attempts: number;
  isFinished: boolean;
  /** Removes the call from the statement that contains it. */
  withdraw: (() => void) | undefined;
}

/** The calls that share a statement. */
interface Batch {
  /** The calls that have no answer yet. */
  readonly open: Set<Call>;
  readonly values: string[];
  readonly options: AbortOptions;
  /** The error of a repetition that may have stored the open calls. */
  doubt?: unknown;
}

/**
 * The maximum number of leases that one PostgreSQL statement reads or writes. Further leases use
 * the next statement.
 */
const MAX_COMBINED_ROWS = 256;

/**
 * The maximum size of the leases in one PostgreSQL statement, in bytes. A larger record gets a
 * statement of its own.
 */
const MAX_COMBINED_BYTES = 256 * 1024;

/**
 * The maximum number of attempts to write a lease whose row another session has locked. After that,
 * the write fails.
 */
const MAX_LEASE_ATTEMPTS = 20;
const LOCKED_PAUSE_MS = 100;
/**
 * A call that conflicts under `serializable` is repeated until its caller aborts it, or for this
 * long. The number of attempts says nothing, because each conflict means that another node succeeded.
 */
const CONFLICTING_MS = MINUTE_MS;

/**
 * The maximum number of leases that get a PostgreSQL statement each after repeated serialization
 * failures. More leases still share a statement, because a small pool could not renew them in time.
 */
const MAX_PLAIN_STATEMENTS = 16;

/**
 * The maximum number of rings that a node keeps out of its combined statements after a failure.
 * Beyond the limit, the node forgets these rings and combines their calls again.
 */
const MAX_SEPARATED_RINGS = 4096;

/**
 * Healthy rings may run a second statement, so that a statement on a dead connection does not block
 * them. The other rings have their own limits, which keep them from filling the pool's queue.
 */
const CONCURRENT_STATEMENTS = { healthy: 2, separated: 4, rejected: 1 };

/**
 * The number of additional concurrent statements, one for each full batch of waiting calls. Four
 * connections then renew 1,000 leases in one round trip.
 */
const EXTRA_STATEMENTS = 4;

/**
 * The number of parts into which a statement is split if the server cannot name the rows at fault.
 * Two splits isolate a row among 144, and three splits in a full statement.
 */
const PARTS = 12;

/**
 * Matches the SQLSTATE codes that a single row may have caused. It excludes the codes for
 * connections, standbys and resources, and Prisma's own codes.
 */
const MAY_CONCERN_ROW = /^(?!08|2[58]|3D|53|57P|P[1-9])(?=.*\d)[\dA-Z]{5}$/u;

/**
 * Matches the errors that testing each row cannot locate: a lock, a timeout or a deadlock may not
 * occur again, and would delay the test.
 */
const IS_WAIT = /^(?:40|55P03|57014)/u;

/** The time for which a node avoids combined statements after repeated serialization failures. */
const PLAIN_MS = MINUTE_MS;

/** The part of all rings whose rows the server has rejected. */
const REJECTED = Symbol();

export class CombinedCalls {
  readonly #statements: LeaseStatements;
  readonly #late = new LateStatements();
  readonly #waiting = new Set<Call>();
  /**
   * The part to which each name was assigned after a failure. Until one of its statements succeeds,
   * a name shares statements only with the names of the same part.
   */
  readonly #parts = new Map<string, symbol>();
  readonly #running = { healthy: 0, separated: 0, rejected: 0, plain: 0 };
  #plainUntil = -Infinity;
  #isScheduled = false;

  constructor(statements: LeaseStatements) {
    this.#statements = statements;
  }

  /**
   * Resolves with the rows that have this key. If a row is marked as `locked`, the call is
   * repeated.
   * @param values the parameters, which must be ASCII
   */
  call(name: string, key: string, values: string[], options: AbortOptions): Promise<PostgresRow[]> {
    return waitFor(({ resolve, reject }) => {
      const json = JSON.stringify(values);
      const state = {
        calledAt: realTime.now(),
        attempts: 0,
        isFinished: false,
        withdraw: undefined,
      };
      const call: Call = { name, key, values, json, options, resolve, reject, ...state };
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
      const areFew = this.#waiting.size + this.#running.plain <= MAX_PLAIN_STATEMENTS;
      if (areFew && realTime.now() < this.#plainUntil) this.#sendPlain();
      const extra = Math.floor(this.#waiting.size / MAX_COMBINED_ROWS);
      for (const { name } of this.#waiting) {
        const part = this.#parts.get(name);
        const group = part === undefined ? "healthy" : part === REJECTED ? "rejected" : "separated";
        const limit = CONCURRENT_STATEMENTS[group] + Math.min(extra, EXTRA_STATEMENTS);
        if (this.#running[group] >= limit) continue;
        this.#running[group]++;
        void this.#send(this.#take(part)).then(() => (this.#running[group]--, this.#schedule()));
      }
    });
  }

  #sendPlain(): void {
    for (const call of this.#waiting) {
      this.#waiting.delete(call);
      this.#parts.delete(call.name);
      this.#running.plain++;
      void this.#statements
        .plain(call.values, call.options)
        .then(call.resolve, call.reject)
        .then(() => this.#running.plain--);
    }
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
    const values = [parameterOf(calls)];
    const batch: Batch = { open: new Set(calls), values, options: { signal: controller.signal } };
    const withdraw = (): void => {
      // Update the parameter, because the statement may still be waiting for a connection.
      values[0] = parameterOf(calls);
      if (calls.every(({ isFinished }) => isFinished)) controller.abort();
    };
    for (const call of calls) call.withdraw = withdraw;
    const answer = this.#statements.combined(values, batch.options);
    let repetition: Promise<void> | undefined;
    if (this.#statements.kind === "update")
      this.#late.watch(answer, () => (repetition = this.#repeat(batch, withdraw)));
    const outcome = await answer.then(
      (rows) => ({ rows }),
      (error: unknown) => ({ error }),
    );
    if (repetition !== undefined) {
      if ("rows" in outcome) this.#resolveStored(batch, outcome.rows, withdraw);
      // The other calls have not failed until the repetition has failed to store them too.
      await repetition;
    }
    if (batch.doubt !== undefined) for (const call of batch.open) call.reject(batch.doubt);
    else if ("rows" in outcome) this.#answer(batch.open, outcome.rows);
    else await this.#recover([...batch.open], outcome.error, batch.options);
  }

  /**
   * Runs an update again. Only a stored row counts as an answer, because the first statement may
   * have stored or locked the other rows.
   */
  async #repeat(batch: Batch, withdraw: () => void): Promise<void> {
    const { values, options } = batch;
    try {
      this.#resolveStored(batch, await this.#statements.combined(values, options), withdraw);
    } catch (error) {
      if (options.signal?.aborted !== true && !hasNotRun(error)) batch.doubt = error;
    }
  }

  #resolveStored({ open }: Batch, rows: readonly PostgresRow[], withdraw: () => void): void {
    const keys = new Set(rows.flatMap(({ key, locked }) => (locked === "true" ? [] : key)));
    const stored = [...open].filter(({ key }) => keys.has(key));
    for (const call of stored) open.delete(call);
    this.#answer(stored, rows);
    withdraw();
  }

  #answer(calls: Iterable<Call>, rows: readonly PostgresRow[]): void {
    for (const call of calls) {
      call.withdraw = undefined;
      this.#parts.delete(call.name);
      const own = rows.filter(({ key }) => key === call.key);
      if (own.some(({ locked }) => locked === "true")) this.#repeatLocked(call);
      else call.resolve(own);
    }
  }

  async #recover(calls: readonly Call[], error: unknown, options: AbortOptions): Promise<void> {
    if (calls.length === 0) return;
    const { code = "" } = driverError(error);
    const isConflict = code === SQLSTATE.serializationFailure;
    if (isConflict) await this.#considerPlain(calls, options);
    const isOfRow = !isConflict && (await this.#concernsRow(code, calls.length, options));
    const rejected = isOfRow && !IS_WAIT.test(code) ? await this.#rejectedOf(calls, options) : [];
    // A write that timed out is also split, because one slow row may have used up the time of all
    // calls. Reads are not split, because during an outage rings only try to read.
    const isSlow = this.#statements.kind !== "read" && options.signal?.aborted === true;
    if (rejected.length > 0) this.#assign(rejected, [REJECTED]);
    else if (isOfRow || isSlow) this.#assign(calls, newParts());
    // Repeat only a statement that has certainly not run, because a later write may have replaced a
    // committed swap, which would then look like a conflict.
    const mayRepeat = (isOfRow || isConflict) && hasNotRun(error);
    for (const call of calls) {
      call.withdraw = undefined;
      if (!mayRepeat || rejected.includes(call)) call.reject(error);
      else if (isConflict ? realTime.now() - call.calledAt < CONFLICTING_MS : calls.length > 1)
        this.#enqueue(call);
      else if (code === SQLSTATE.lockNotAvailable) this.#repeatLocked(call);
      else call.reject(error);
    }
  }

  /**
   * Whether an error was caused by a row. A timeout or a denied permission may concern the whole
   * table, in which case the statement also fails without any rows.
   */
  async #concernsRow(code: string, count: number, options: AbortOptions): Promise<boolean> {
    if (!MAY_CONCERN_ROW.test(code)) return false;
    if (isRowRejection(code)) return true;
    if (count === 1) return code === SQLSTATE.lockNotAvailable;
    return this.#statements.combined([parameterOf([])], options).then(
      () => true,
      () => false,
    );
  }

  async #rejectedOf(calls: readonly Call[], options: AbortOptions): Promise<readonly Call[]> {
    if (calls.length === 1) return calls;
    const parameter = `[${calls.map(({ json }) => json).join(",")}]`;
    const indexes = await this.#statements.findRejected(parameter, options);
    return calls.filter((_, i) => indexes.includes(i));
  }

  #assign(calls: readonly Call[], parts: readonly symbol[]): void {
    if (this.#parts.size + calls.length > MAX_SEPARATED_RINGS) this.#parts.clear();
    for (const [i, { name }] of calls.entries()) this.#parts.set(name, parts[i % parts.length]!);
  }

  /**
   * A combined statement reads the whole table, and so conflicts with all other nodes. In a tiny
   * table, plain statements do that too, and would only multiply the conflicts.
   */
  async #considerPlain(calls: readonly Call[], options: AbortOptions): Promise<void> {
    if (calls.length > MAX_PLAIN_STATEMENTS) return;
    if (await this.#statements.usesIndex(calls[0]!.values, options))
      this.#plainUntil = realTime.now() + PLAIN_MS;
  }

  #repeatLocked(call: Call): void {
    if (++call.attempts >= MAX_LEASE_ATTEMPTS) call.reject(lockedRowError());
    else if (!call.isFinished) realTime.setTimeout(() => this.#enqueue(call), LOCKED_PAUSE_MS);
  }
}

function newParts(): symbol[] {
  return Array.from({ length: PARTS }, () => Symbol());
}

function hasNotRun(error: unknown): boolean {
  return error instanceof ServiceFailure && !error.mayHaveRun;
}

function parameterOf(calls: readonly Call[]): string {
  return `[${calls.flatMap(({ isFinished, json }) => (isFinished ? [] : json)).join(",")}]`;
}
