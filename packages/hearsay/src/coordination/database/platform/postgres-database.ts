/**
 * Runs statements through the program's own connection, creates missing tables, and discards
 * connections to a standby.
 * @module
 */
import crypto from "node:crypto";
import {
  HearsayError,
  MINUTE_MS,
  optionError,
  RESPONSE_MS,
  waitFor,
} from "../../../core/kernel/index.ts";
import type { AbortOptions, Waiter } from "../../../core/kernel/index.ts";
import { realTime } from "../../../runtime/platform/real-time.ts";
import { PgPool } from "./pg-pool.ts";
import type { ServiceFailure } from "../../../runtime/platform/services/service-failure.ts";
import {
  creationError,
  driverError,
  isRefused,
  NoConnection,
  rowsOf,
  SQLSTATE,
  standbyError,
  statementError,
} from "./postgres-errors.ts";
import type { PostgresObjects, PostgresRow } from "./postgres-errors.ts";
import { StatementLimit, textOf } from "./statement-limit.ts";
import type { Connections, Lane, Statement } from "./statement-limit.ts";

/**
 * Runs one SQL statement with the parameters `$1`, `$2`, … on the primary server, outside any
 * transaction. It resolves with `{ rows }`, as `pg` does, or with an array of rows. Its errors must
 * have PostgreSQL's SQLSTATE as their `code`, or wrap such an error as ORMs do.
 */
export type PostgresQuery = (text: string, values: string[]) => PromiseLike<unknown>;

type Source =
  | PostgresQuery
  | { readonly query: PostgresQuery }
  | { readonly unsafe: PostgresQuery };

/** The options that the `sql` object of postgres.js exposes. Bun's `SQL` has only `max`. */
interface SqlOptions {
  readonly max?: number;
  readonly max_pipeline?: number;
}

interface StatementOptions extends AbortOptions {
  /** How often a statement runs if it fails with a serialization failure each time. */
  readonly attempts?: number;
}

/** The execution of a statement, across all its attempts. */
interface Run extends Waiter<PostgresRow[]> {
  readonly lane: Lane;
  readonly statement: Statement;
  readonly values: string[];
  readonly options: StatementOptions;
  attempts: number;
  /** The outcome of creating the objects that the statement found missing. */
  creation: { readonly error?: unknown } | undefined;
  isFinished: boolean;
  cancel: (() => void) | undefined;
  timer: NodeJS.Timeout | undefined;
}

/**
 * An aborted statement gets this long to finish before it is cancelled. Callers also abort
 * statements that they merely no longer need, and that should not cost a healthy connection.
 */
const ABANDONED_MS = RESPONSE_MS;
/** The timeout of statements without an abort signal, such as those that create the tables. */
const UNATTENDED_MS = MINUTE_MS;

/**
 * The maximum number of times that hearsay runs a statement that fails with a serialization
 * failure. Each failure means that another node has succeeded.
 */
const MAX_STATEMENT_ATTEMPTS = 20;

/**
 * The bounds of the random pause before a statement for leases is repeated. Without a pause, the
 * statement would conflict again with the same transaction, which is still committing.
 */
const FIRST_PAUSE_MS = 20;
const LONGEST_PAUSE_MS = 160;

/**
 * The maximum number of pooled connections that hearsay examines to find a connection to a standby.
 */
const MAX_EXAMINED_CONNECTIONS = 32;

/** The number of successful statements between two checks for objects that did not exist yet. */
const LOOK_EVERY = 32;

/** True on a standby, and on a primary that was demoted with `default_transaction_read_only`. */
export const IS_READ_ONLY = "current_setting('transaction_read_only') = 'on'";

/**
 * Makes a commit durable. With `synchronous_commit` set to `off`, a crash loses commits, and with
 * `local`, a failover does. This expression raises both levels to `on` for one transaction, and
 * leaves other levels unchanged.
 */
export const DURABLE_COMMIT: string =
  "CASE WHEN current_setting('synchronous_commit') IN ('off', 'local') " +
  "THEN set_config('synchronous_commit', 'on', true) END";

const DISCARD = `SELECT pg_terminate_backend(pg_backend_pid()) WHERE ${IS_READ_ONLY}`;

const MISSING: ReadonlySet<unknown> = new Set([
  SQLSTATE.undefinedSchema,
  SQLSTATE.undefinedTable,
  SQLSTATE.undefinedFunction,
  SQLSTATE.olderSchema,
]);

/**
 * The pool size that is assumed for a query function, which hides the real size. docs/postgres.md
 * requires at least this size.
 */
const ASSUMED_POOL_SIZE = 4;

/** Databases, arbiters and discovery providers that share a pool also share one statement limit. */
const LIMITS = new WeakMap<object, StatementLimit>();

export class PostgresDatabase {
  readonly #limit: StatementLimit;
  readonly #objects: PostgresObjects;
  /** A single `pg` client does not reconnect, so its connection must not be terminated. */
  readonly #isPool: boolean;
  #hasExisted = false;
  #successes = 0;
  #protection: Promise<void> | undefined;

  /** @throws HearsayError `ERR_OPTION` */
  constructor(source: Source, objects: PostgresObjects) {
    this.#limit = LIMITS.get(source) ?? new StatementLimit(connectionsOf(source));
    LIMITS.set(source, this.#limit);
    this.#objects = objects;
    this.#isPool = !("connectionParameters" in source);
  }

  /**
   * Runs a statement, and resolves with its rows. A statement that only reads must return
   * `IS_READ_ONLY` as a string in the column `standby`, or raise an error on a standby.
   * @throws ServiceFailure, or the signal's reason if the call is aborted
   */
  rows(
    lane: Lane,
    statement: Statement,
    values: string[],
    options: StatementOptions,
  ): Promise<PostgresRow[]> {
    return this.decoded(lane, statement, values, options, (rows) => rows);
  }

  /**
   * Like `rows`, but applies `decode` to the rows. A successful statement creates only one promise,
   * because each promise adds to the cost of a durable write.
   */
  decoded<T>(
    lane: Lane,
    statement: Statement,
    values: string[],
    options: StatementOptions,
    decode: (rows: PostgresRow[]) => T,
  ): Promise<T> {
    return waitFor(({ resolve, reject }) => {
      const run: Run = {
        lane,
        statement,
        values,
        options,
        attempts: 0,
        creation: undefined,
        isFinished: false,
        cancel: undefined,
        timer: undefined,
        resolve: (rows) => (this.#end(run), resolve(decode(rows))),
        reject: (error) => (this.#end(run), reject(error)),
      };
      this.#attempt(run);
      if (options.signal === undefined) cancelAfter(run, UNATTENDED_MS);
      return () => cancelAfter(run, ABANDONED_MS);
    }, options);
  }

  /** Resolves once the statement `PostgresObjects.protect` has been attempted. */
  protect(): Promise<void> {
    return (this.#protection ??= this.#protect());
  }

  async #protect(): Promise<void> {
    const { protect } = this.#objects;
    try {
      if (protect !== undefined) await this.#query(protect);
    } catch {
      // Ignore the error: the node works without this statement, and the next start of any node
      // tries again.
    }
  }

  /** Runs a statement that no caller can abort. */
  #query(text: string): Promise<unknown> {
    return waitFor((waiter) => {
      const timer = realTime.setTimeout(this.#limit.call("setUp", text, [], waiter), UNATTENDED_MS);
      timer.unref();
      return () => realTime.clearTimeout(timer);
    });
  }

  #attempt(run: Run): void {
    const resolve = (result: unknown): void => this.#onResult(run, result);
    const reject = (error: unknown): void => void this.#recover(run, error).catch(run.reject);
    run.attempts++;
    run.cancel = this.#limit.call(run.lane, run.statement, run.values, { resolve, reject });
  }

  #onResult(run: Run, result: unknown): void {
    try {
      const rows = rowsOf(result);
      const isFirst = this.#successes === 0;
      if (rows[0]?.["standby"] === "true") void this.#leaveStandby().then(run.reject);
      else if (this.#hasExisted || this.#successes++ % LOOK_EVERY !== 0) run.resolve(rows);
      else
        this.#look()
          .then(() => (isFirst ? this.protect() : undefined))
          .then(() => run.resolve(rows))
          .catch(run.reject);
    } catch (error) {
      run.reject(error);
    }
  }

  /** Repeats a statement that has certainly not run, or else throws. */
  async #recover(run: Run, error: unknown): Promise<void> {
    const { code } = driverError(error);
    const { signal, attempts = MAX_STATEMENT_ATTEMPTS } = run.options;
    if (MISSING.has(code) && run.creation === undefined) run.creation = await this.#create();
    else if (code !== SQLSTATE.serializationFailure || run.attempts >= attempts) {
      throw await this.#failure(error, run.creation?.error);
    } else if (run.lane === "leases") await pauseAfter(run.attempts);
    if (signal?.aborted === true) throw signal.reason;
    this.#attempt(run);
  }

  #end(run: Run): void {
    run.isFinished = true;
    if (run.timer !== undefined) realTime.clearTimeout(run.timer);
  }

  async #failure(error: unknown, ofCreation: unknown): Promise<ServiceFailure> {
    const isMissing = MISSING.has(driverError(error).code);
    const cause = isMissing ? (ofCreation ?? error) : error;
    const { code } = driverError(cause);
    if (code === SQLSTATE.readOnlyTransaction) return this.#leaveStandby(cause);
    const isUncreated =
      isMissing && code !== SQLSTATE.lostTables && !(cause instanceof NoConnection);
    return (isUncreated ? creationError : statementError)(cause, this.#objects);
  }

  /**
   * A pool keeps a connection to a demoted primary for as long as the connection is in use. Drivers
   * and poolers have no common way to discard it, so the backend terminates itself.
   */
  async #leaveStandby(cause?: unknown): Promise<ServiceFailure> {
    try {
      for (let i = 0; i < (this.#isPool ? MAX_EXAMINED_CONNECTIONS : 0); i++)
        await this.#query(DISCARD);
    } catch {
      // The statement fails when it has terminated its connection.
    }
    return standbyError(cause);
  }

  /**
   * Creates the missing objects. `IF NOT EXISTS` fails in several ways when another process wins
   * the race, so an error counts only if the table is still missing afterwards.
   */
  async #create(): Promise<{ readonly error?: unknown }> {
    const { create, repair } = this.#objects;
    try {
      await this.#prepare();
      await this.#query(repair && this.#hasExisted ? repair.statement : create);
      this.#hasExisted = true;
      return {};
    } catch (error) {
      return { error };
    }
  }

  async #prepare(): Promise<void> {
    const { prepare } = this.#objects;
    try {
      if (prepare !== undefined) await this.#query(prepare);
    } catch (error) {
      // Continue only if the server has refused the statement. After any other failure, `create`
      // could hide a table that has lost only its view.
      if (!isRefused(error)) throw error;
    }
  }

  /**
   * Checks whether the objects exist. A successful statement does not prove that, because it may
   * have used only the tables of schema 1.
   */
  async #look(): Promise<void> {
    const exists = this.#objects.repair?.exists;
    try {
      if (exists !== undefined) this.#hasExisted ||= rowsOf(await this.#query(exists)).length > 0;
    } catch {
      // Ignore the error: the caller's statement has succeeded, and a later statement checks again.
    }
  }
}

function pauseAfter(attempts: number): Promise<void> {
  const ms = crypto.randomInt(Math.min(FIRST_PAUSE_MS << (attempts - 1), LONGEST_PAUSE_MS));
  return new Promise((resolve) => realTime.setTimeout(resolve, ms));
}

function cancelAfter(run: Run, ms: number): void {
  if (run.isFinished) return;
  run.timer = realTime.setTimeout(() => run.cancel?.(), ms);
  run.timer.unref();
}

function connectionsOf(source: Source): Connections {
  const query = queryOf(source);
  const pg = PgPool.of(source);
  if (pg !== undefined) return { send: pg.call.bind(pg), free: () => pg.free };
  const { max: size = ASSUMED_POOL_SIZE, max_pipeline: pipeline = 1 } =
    (source as { readonly options?: SqlOptions }).options ?? {};
  if (pipeline > 1) throw pipelineError(pipeline);
  return {
    send: (statement, values, { resolve, reject }) =>
      void Promise.resolve(query(textOf(statement), values)).then(resolve, reject),
    free: (heldByMaps) => size - heldByMaps,
  };
}

function pipelineError(received: number): HearsayError {
  const message = `database: expected a client of postgres.js with max_pipeline: 1, got ${received}, so a lease renewal could wait behind a blocked statement. Give hearsay its own client: postgres(url, { max: 4, max_pipeline: 1 })`;
  const expected = "max_pipeline: 1";
  return new HearsayError("ERR_OPTION", message, { option: "database", expected, received });
}

function queryOf(source: Source): PostgresQuery {
  const client = source as Record<"query" | "unsafe", PostgresQuery> | undefined;
  if (typeof client?.query === "function") return (text, values) => client.query(text, values);
  // The `sql` of postgres.js and of Bun is a template tag, which cannot be called with a string.
  if (typeof client?.unsafe === "function") return (text, values) => client.unsafe(text, values);
  if (typeof source === "function") return source;
  // Report only the type, because the likely mistake is a connection string, which contains a
  // password.
  throw optionError("database", "a pool of pg, or a function (text, values)", typeof source);
}
