/**
 * Reports roles that can change leases or addresses through the views, and whose privileges hearsay
 * could not safely revoke.
 * @module
 */
import { HearsayError } from "../../../core/kernel/index.ts";
import type { AbortOptions } from "../../../core/kernel/index.ts";
import type { PostgresDatabase } from "./postgres-database.ts";
import { outsiders } from "./postgres-view-grants.ts";

/** @throws ServiceFailure, or the abort reason of the signal */
export async function openViews(
  postgres: PostgresDatabase,
  options: AbortOptions,
): Promise<HearsayError | undefined> {
  await postgres.protect();
  const writers = outsiders(
    ["arbiter", "nodes"],
    "g.privilege_type IN ('INSERT', 'UPDATE', 'DELETE')",
  );
  const rows = await postgres.rows("setUp", writers, [], options);
  if (rows.length === 0) return undefined;
  const [roles, views, schema] = ["grantee", "view", "schema"].map((column) =>
    [...new Set(rows.map((row) => String(row[column])))].toSorted().join(", "),
  );
  const message = `PostgreSQL: ${roles} can change leases or addresses through a view, without access to the schema ${schema}. If no node uses these privileges, have the owner run: REVOKE ALL ON ${views} FROM ${roles}. Give a role that nodes do use USAGE on the schema instead`;
  return new HearsayError("ERR_DATABASE", message, { received: roles });
}
