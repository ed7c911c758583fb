/**
 * The arbiter's statements for many records at once. They never wait for a locked row, because a
 * waiting statement would delay all its records, and hold a connection that other rings need.
 * @see docs/internals/postgres.md#combined-leases
 * @module
 */
import type { PostgresStatements } from "./arbiter-statements.ts";
import { CombinedCalls } from "./combined-calls.ts";
import type { RunStatement } from "./combined-calls.ts";
import { DURABLE_COMMIT, IS_READ_ONLY } from "./postgres-database.ts";
import type { PostgresDatabase } from "./postgres-database.ts";
import { rejectedIndexesIn, rowTestOf } from "./rejected-rows.ts";

type Kind = keyof PostgresStatements;

/** After this many serialization failures in a row, `CombinedCalls` considers plain statements. */
const COMBINED_ATTEMPTS = 3;

const CALLS =
  "SELECT c->>0 AS cluster, c->>1 AS name, c->>2 AS key, c->>3 AS value, c->>4 AS expected " +
  "FROM json_array_elements($1::text::json) AS c";

/**
 * Writes set a lock timeout, because an insert cannot skip a conflicting row that is uncommitted.
 * The setting lasts only for this statement.
 */
const WRITES = `${CALLS} WHERE set_config('lock_timeout', '200ms', true) IS NOT NULL`;

/**
 * Each returned function takes the same parameters as its statement in `single`, and resolves with
 * the same number of rows. An arbiter that has served only one name runs the statement in `single`,
 * which is cheaper to plan.
 * @param table the quoted name of the table
 * @param seesDefault whether reads and updates also match the row with the empty cluster name
 */
export function combinedStatements(
  postgres: PostgresDatabase,
  table: string,
  single: PostgresStatements,
  seesDefault: boolean,
): Readonly<Record<Kind, RunStatement>> {
  const combined = statementsOf(table, seesDefault);
  let firstName: string | undefined;
  let hasSeveralNames = false;
  const runnerOf = (kind: Kind): RunStatement => {
    const plain: RunStatement = (...args) => postgres.rows("leases", single[kind], ...args);
    const calls = new CombinedCalls({
      kind,
      plain,
      combined: (values, { signal }) =>
        postgres.rows("leases", combined[kind], values, { signal, attempts: COMBINED_ATTEMPTS }),
      usesIndex: (...args) =>
        postgres.rows("leases", `EXPLAIN ${single[kind]}`, ...args).then(
          (plan) => !JSON.stringify(plan).includes("Seq Scan"),
          () => false,
        ),
      findRejected: (parameter, options) =>
        postgres
          .rows("leases", rowTestOf(combined[kind], parameter), [], options)
          .then(() => [], rejectedIndexesIn),
    });
    return (values, options) => {
      const [, name = "", key = name] = values;
      hasSeveralNames ||= name !== (firstName ??= name);
      return hasSeveralNames ? calls.call(name, key, values, options) : plain(values, options);
    };
  };
  return { read: runnerOf("read"), insert: runnerOf("insert"), update: runnerOf("update") };
}

/** The `key` of a read is its name, and the `key` of a write is its new version. */
function statementsOf(table: string, seesDefault: boolean): PostgresStatements {
  const clusters = seesDefault ? "'', calls.cluster" : "calls.cluster";
  const records = `${table} AS r ON r.cluster IN (${clusters}) AND r.name = calls.name`;
  // A row that already has the new version matches too, which makes the update idempotent.
  const matches = `calls JOIN ${records} AND r.version IN (expected, calls.key)`;
  return {
    read:
      `SELECT (${IS_READ_ONLY})::text AS standby, calls.name AS key, r.cluster, r.version, r.value ` +
      `FROM (${CALLS}) AS calls LEFT JOIN ${records}`,
    // All nodes insert in the same order, so their statements cannot deadlock.
    insert:
      `INSERT INTO ${table} (cluster, name, version, value) SELECT cluster, name, key, value ` +
      `FROM (${WRITES}) AS calls ORDER BY name, cluster ON CONFLICT (cluster, name) DO NOTHING ` +
      `RETURNING version AS key, ${DURABLE_COMMIT} AS durability`,
    // The last SELECT sees the rows from before the update. A row that matches but was not updated
    // is locked by another session.
    update:
      `WITH calls AS (${WRITES}), free AS MATERIALIZED (SELECT r.cluster, r.name, calls.key, ` +
      `calls.value, expected FROM ${matches} FOR NO KEY UPDATE OF r SKIP LOCKED), ` +
      `stored AS (UPDATE ${table} AS r SET version = free.key, value = free.value FROM free ` +
      "WHERE r.cluster = free.cluster AND r.name = free.name " +
      "AND r.version IN (free.expected, free.key) " +
      `RETURNING free.key, ${DURABLE_COMMIT} AS durability) ` +
      "SELECT calls.key, (stored.key IS NULL)::text AS locked, stored.durability " +
      `FROM ${matches} LEFT JOIN stored ON stored.key = calls.key`,
  };
}
