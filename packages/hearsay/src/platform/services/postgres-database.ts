/**
 * Runs statements through the program's own connection, and creates the table when one of them misses it.
 * @module
 */
import { abortable, describeThrown, optionError } from "../../core/kernel/index.ts";
import type { AbortOptions } from "../../core/kernel/index.ts";
import { ServiceFailure } from "./service-failure.ts";
import { creationError, resultError, SQLSTATE, statementError } from "./postgres-errors.ts";

/**
 * Runs one statement with the parameters `$1`, `$2`, … outside of any transaction. It resolves with `{ rows }`, as `pg` does, or
 * with the rows. Its errors have PostgreSQL's SQLSTATE as `code`.
 */
export type PostgresQuery = (text: string, values: string[]) => PromiseLike<unknown>;

export type PostgresRow = Readonly<Record<string, unknown>>;

/**
 * Statements of one arbiter or provider in PostgreSQL that still run although their callers have
 * given up. Further calls fail at once. Several times the 10 connections of a default pool of `pg`.
 */
const MAX_ABANDONED_STATEMENTS = 64;

/**
 * How often hearsay runs a statement that fails with a serialization failure. Each failure means
 * that another node has succeeded.
 */
const MAX_STATEMENT_ATTEMPTS = 20;

export class PostgresDatabase {
  readonly #query: PostgresQuery;
  readonly #table: string;
  readonly #create: string;
  /** A query function cannot cancel. Without a limit, a frozen server would fill the queue of the program's pool. */
  readonly #abandoned = new Set<Promise<unknown>>();

  /** @throws HearsayError `ERR_OPTION` */
  constructor(
    source: PostgresQuery | { readonly query: PostgresQuery },
    table: string,
    create: string,
  ) {
    this.#query = queryOf(source);
    this.#table = table;
    this.#create = create;
  }

  /** @throws ServiceFailure; the reason of the signal */
  async rows(text: string, values: string[], options: AbortOptions): Promise<PostgresRow[]> {
    let running: Promise<unknown> | undefined;
    try {
      return rowsOf(await abortable(() => (running = this.#run(text, values, options)), options));
    } catch (error) {
      if (running !== undefined && options.signal?.aborted === true) this.#abandon(running);
      throw error;
    }
  }

  async #run(text: string, values: string[], { signal }: AbortOptions): Promise<unknown> {
    if (this.#abandoned.size >= MAX_ABANDONED_STATEMENTS) throw backlogError();
    let creation: { readonly error?: unknown } | undefined;
    for (let attempt = 1; ; attempt++) {
      try {
        return await this.#query(text, values);
      } catch (error) {
        const { code } = describeThrown(error);
        if (code === SQLSTATE.undefinedTable) {
          if (creation) throw creationError(creation.error ?? error, this.#table, this.#create);
          creation = await this.#createTable();
        } else if (code !== SQLSTATE.serializationFailure || attempt >= MAX_STATEMENT_ATTEMPTS) {
          throw statementError(error, this.#table);
        }
      }
      if (signal?.aborted === true) throw signal.reason;
    }
  }

  /** `IF NOT EXISTS` fails in several ways when another process wins the race. So an error counts only if the table is still missing. */
  async #createTable(): Promise<{ readonly error?: unknown }> {
    try {
      await this.#query(this.#create, []);
      return {};
    } catch (error) {
      return { error };
    }
  }

  #abandon(running: Promise<unknown>): void {
    const forget = (): void => void this.#abandoned.delete(running);
    this.#abandoned.add(running);
    running.then(forget, forget);
  }
}

function queryOf(source: PostgresQuery | { readonly query: PostgresQuery }): PostgresQuery {
  const pool = source as { readonly query: PostgresQuery } | undefined;
  if (typeof pool?.query === "function") return (text, values) => pool.query(text, values);
  if (typeof source === "function") return source;
  // Only the type: a connection string, which is the likely mistake, has a password.
  throw optionError("database", "a pool of pg, or a function (text, values)", typeof source);
}

function rowsOf(result: unknown): PostgresRow[] {
  const rows = Array.isArray(result) ? result : (result as { rows?: unknown } | undefined)?.rows;
  if (!Array.isArray(rows)) throw resultError(`a result of the type ${typeof result} without rows`);
  // Some drivers return [rows, count], which would make each swap look successful.
  if (!rows.every((row) => typeof row === "object" && row !== null && !Array.isArray(row))) {
    throw resultError("rows that are no objects");
  }
  return rows as PostgresRow[];
}

function backlogError(): Error {
  return new ServiceFailure({
    expected: "answers to earlier statements",
    received: `none to ${MAX_ABANDONED_STATEMENTS} of them`,
    cure: "check the database, and give the pool a query_timeout and a connectionTimeoutMillis",
  });
}
