/**
 * The SQL of the PostgreSQL arbiter. Each statement is a transaction of its own and leaves nothing in the session, so a pooler
 * may give each to another connection.
 * @module
 */
import { DURABLE_COMMIT, IS_READ_ONLY } from "./postgres-database.ts";

/** Parameters: cluster, name, and for writes the new version, the value, and the expected version. */
export interface PostgresStatements {
  /** Always one row. */
  readonly read: string;
  /** One row if it has stored the value, else none. */
  readonly insert: string;
  /** One row if it has stored the value, else none. */
  readonly update: string;
}

export const ARBITER_COLUMNS =
  "(cluster text, name text, version text NOT NULL, value text NOT NULL, PRIMARY KEY (cluster, name))";

const DURABLY = `${DURABLE_COMMIT} AS durability`;

/** @param table quoted */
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
