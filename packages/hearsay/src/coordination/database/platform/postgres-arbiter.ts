/**
 * An arbiter that uses a PostgreSQL table, with one row for each name.
 * @module
 */
import crypto from "node:crypto";
import type { Arbiter } from "../../../core/kernel/index.ts";
import { escapeText, unescapeText } from "../../../runtime/platform/services/escaping.ts";
import { PostgresDatabase } from "./postgres-database.ts";
import type { PostgresQuery } from "./postgres-database.ts";
import { standaloneObjects } from "./postgres-default-tables.ts";
import { resultError } from "./postgres-errors.ts";
import { POSTGRES_ARBITER_OPTIONS, quotedTable } from "./connection-options.ts";
import type { PostgresArbiterOptions } from "./connection-options.ts";
import { withArbiterErrors } from "../../arbiters/platform/arbiter-error.ts";
import { ARBITER_COLUMNS, postgresStatements } from "./arbiter-statements.ts";
import { combinedStatements } from "./combined-statements.ts";

/**
 * Creates an arbiter that stores its records in a PostgreSQL table. The table is created on first
 * use if it is missing. The arbiter holds no connection or lock between calls. Failed calls reject
 * with `ERR_ARBITER`.
 *
 * @example
 * ```ts
 * const arbiter = postgresArbiter(new pg.Pool());
 * node.single("billing", bill, { policy: { arbiter } });
 * ```
 * @param database a `pg` pool, a client that runs no transactions, or a function that runs a
 * statement
 * @throws HearsayError `ERR_OPTION`
 */
export function postgresArbiter(
  database: PostgresQuery | { readonly query: PostgresQuery } | { readonly unsafe: PostgresQuery },
  options: PostgresArbiterOptions = {},
): Arbiter {
  return withArbiterErrors("PostgreSQL", () => arbiterIn(database, options));
}

/**
 * Creates the arbiter without converting its errors, so its calls reject with a `ServiceFailure`.
 */
export function arbiterIn(
  database: PostgresQuery | { readonly query: PostgresQuery } | { readonly unsafe: PostgresQuery },
  options: PostgresArbiterOptions,
): Arbiter {
  const { cluster, ...names } = POSTGRES_ARBITER_OPTIONS.resolve(options);
  const table = quotedTable(names);
  const postgres = new PostgresDatabase(
    database,
    standaloneObjects(table, "arbiter", ARBITER_COLUMNS),
  );
  const single = postgresStatements(table);
  const { read, insert, update } = combinedStatements(postgres, table, single, false);
  return {
    async read(name, abort = {}) {
      const [row] = await read([cluster, name].map(escapeText), abort);
      const { version, value } = row ?? {};
      if (version === null) return undefined;
      if (typeof version !== "string" || typeof value !== "string") {
        throw resultError("no row with a version and a value");
      }
      return { version: unescapeText(version), value: unescapeText(value) };
    },

    async swap(name, version, value, abort = {}) {
      // Versions are random, because a counter would repeat versions after a row was deleted or a
      // backup was restored.
      const next = crypto.randomUUID();
      const values = [cluster, name, next, value, ...(version === undefined ? [] : [version])];
      const run = version === undefined ? insert : update;
      const rows = await run(values.map(escapeText), abort);
      return rows.length === 0 ? undefined : next;
    },
  };
}
