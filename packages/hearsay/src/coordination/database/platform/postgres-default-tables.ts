/**
 * Creates the default tables of the arbiter and of discovery in a schema of their own, behind
 * views. Migration tools such as `drizzle-kit push` drop unknown objects from the schema `public`,
 * and dropping a view loses no rows.
 * @see docs/internals/postgres.md#design-of-the-schema
 * @module
 */
import { tableObjects } from "./postgres-errors.ts";
import type { PostgresObjects } from "./postgres-errors.ts";
import { MIGRATION_LOCK, revokeFromOutsiders } from "./postgres-view-grants.ts";
import type { TableName } from "./postgres-view-grants.ts";

/** PL/pgSQL that creates the table `schema.name` and its view, unless the view's name is taken. */
export function tableBehindView(schema: string, name: TableName, columns: string): string {
  const createView = `CREATE VIEW hearsay_${name} AS SELECT * FROM ${schema}.${name};`;
  return `
IF to_regclass('hearsay_${name}') IS NULL THEN
  IF to_regclass('${schema}.${name}') IS NULL THEN
    CREATE TABLE IF NOT EXISTS ${schema}.${name} ${columns};
    ${createView}${revokeFromOutsiders([name], "new")}
  ELSE
    ${createView}
  END IF;
END IF;${revokeFromOutsiders([name], "used")}`;
}

/**
 * Returns the statement that revokes other roles' access to views that an earlier version has
 * created.
 */
export function protectViews(...names: TableName[]): string {
  return doBlock(revokeFromOutsiders(names, "used"));
}

/**
 * Returns the database objects of `postgresArbiter` or `postgresDiscovery`. The separate schema is
 * skipped in two cases: programs with a schema of their own on the `search_path` must not share a
 * table, and for a role named hearsay, a new schema `hearsay` would hide `public`.
 * @param table the quoted name of the table
 */
export function standaloneObjects(
  table: string,
  name: TableName,
  columns: string,
): PostgresObjects {
  const objects = tableObjects(table, columns);
  if (table !== `"hearsay_${name}"`) return objects;
  const block = `BEGIN
PERFORM pg_advisory_xact_lock(${MIGRATION_LOCK});
IF current_schema() = 'public' AND current_user <> 'hearsay' THEN
IF to_regnamespace('hearsay') IS NULL THEN CREATE SCHEMA hearsay; END IF;${tableBehindView("hearsay", name, columns)}
END IF;
END`;
  return { ...objects, prepare: doBlock(block), protect: protectViews(name) };
}

/** Uses single quotes, because Sequelize mistakes dollar quotes for parameters. */
function doBlock(block: string): string {
  return `DO '${block.replaceAll("'", "''")}'`;
}
