/**
 * The SQL of the PostgreSQL arbiter. Each statement is a transaction of its own and leaves no state
 * in the session, so a pooler may run each statement on a different connection.
 * @module
 */
import { DURABLE_COMMIT, IS_READ_ONLY } from "./postgres-database.ts";

/**
 * The parameters of each statement are the cluster and the name. Writes also take the new version,
 * the value and, for `update`, the expected version.
 */
export interface PostgresStatements {
  /** This statement always returns one row. */
  readonly read: string;
  /** This statement returns one row if it has stored the value, and otherwise none. */
  readonly insert: string;
  /** This statement returns one row if it has stored the value, and otherwise none. */
  readonly update: string;
}

export const ARBITER_COLUMNS =
  "(cluster text, name text, version text NOT NULL, value text NOT NULL, PRIMARY KEY (cluster, name))";

const DURABLY = `${DURABLE_COMMIT} AS durability`;

/** @param table the quoted name of the table */
export function postgresStatements(table: string): PostgresStatements {
  return {
    read:
      `SELECT (${IS_READ_ONLY})::text AS standby, version, value FROM (SELECT) AS always ` +
      `LEFT JOIN ${table} AS record ON cluster = $1 AND name = $2`,
    insert:
      `INSERT INTO ${table} (cluster, name, version, value) VALUES ($1, $2, $3, $4) ` +
      `ON CONFLICT (cluster, name) DO NOTHING RETURNING ${DURABLY}`,
    update:
      `UPDATE ${table} SET version = $3, value = $4 ` +
      `WHERE cluster = $1 AND name = $2 AND version = $5 RETURNING ${DURABLY}`,
  };
}
