/**
 * Detects whether the view `hearsay_arbiter` points to the schema of another application.
 * @see docs/internals/postgres.md#design-of-the-schema
 * @module
 */
import { HearsayError } from "../../../core/kernel/index.ts";
import type { AbortOptions } from "../../../core/kernel/index.ts";
import type { PostgresDatabase } from "./postgres-database.ts";

/**
 * The query requires the index `rows_by_xid`, which only `postgres(pool)` creates, so a schema that
 * `postgresArbiter(pool)` created is not reported.
 */
const OTHER_SCHEMA = `SELECT n.nspname::text AS other FROM pg_rewrite w
JOIN pg_depend d ON d.classid = 'pg_rewrite'::regclass AND d.objid = w.oid
JOIN pg_class t ON d.refclassid = 'pg_class'::regclass AND t.oid = d.refobjid AND t.relname = 'arbiter'
JOIN pg_namespace n ON n.oid = t.relnamespace AND n.nspname <> $1::text
JOIN pg_class i ON i.relnamespace = n.oid AND i.relname = 'rows_by_xid'
WHERE w.ev_class = 'hearsay_arbiter'::regclass LIMIT 1`;

/** @throws ServiceFailure, or the abort reason of the signal */
export async function leasesElsewhere(
  postgres: PostgresDatabase,
  schema: string,
  options: AbortOptions,
): Promise<HearsayError | undefined> {
  const [row] = await postgres.rows("setUp", OTHER_SCHEMA, [schema], options);
  if (row === undefined) return undefined;
  const received = String(row["other"]);
  const [own, other] = [schema, received].map((name) => JSON.stringify(name));
  const message = `this node uses the schema ${own}, but its leases are in the schema ${other}, because the view hearsay_arbiter leads there. If ${other} is dropped or restored, fencing tokens repeat. Stop all nodes of this application, and add the option arbiter: { schema: ${own}, table: "leases" } to postgres()`;
  return new HearsayError("ERR_OPTION", message, { option: "schema", expected: schema, received });
}
