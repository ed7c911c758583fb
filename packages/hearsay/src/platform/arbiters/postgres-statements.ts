/**
 * The SQL of the PostgreSQL arbiter. Each statement is a transaction of its own and leaves nothing in the session, so a pooler
 * may give each to another connection.
 * @module
 */

/** Parameters: cluster, name, and for writes the new version, the value, and the expected version. */
export interface PostgresStatements {
  readonly create: string;
  /** Always one row. */
  readonly read: string;
  /** One row if it has stored the value, else none. */
  readonly insert: string;
  /** One row if it has stored the value, else none. */
  readonly update: string;
}

/** With `synchronous_commit = off`, a crash loses acknowledged writes. This turns it on for one transaction; stricter levels stay. */
const DURABLY =
  "CASE current_setting('synchronous_commit') WHEN 'off' " +
  "THEN set_config('synchronous_commit', 'on', true) END AS durability";

/** @param table quoted */
export function postgresStatements(table: string): PostgresStatements {
  return {
    create:
      `CREATE TABLE IF NOT EXISTS ${table} (cluster text, name text, ` +
      "version text NOT NULL, value text NOT NULL, PRIMARY KEY (cluster, name))",
    read:
      "SELECT standby::text, version, value FROM pg_is_in_recovery() AS standby " +
      `LEFT JOIN ${table} AS record ON cluster = $1 AND name = $2`,
    insert:
      `INSERT INTO ${table} (cluster, name, version, value) VALUES ($1, $2, $3, $4) ` +
      `ON CONFLICT (cluster, name) DO NOTHING RETURNING ${DURABLY}`,
    update:
      `UPDATE ${table} SET version = $3, value = $4 ` +
      `WHERE cluster = $1 AND name = $2 AND version = $5 RETURNING ${DURABLY}`,
  };
}
