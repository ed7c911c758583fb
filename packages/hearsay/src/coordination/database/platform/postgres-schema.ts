/**
 * The tables of `postgres(pool)`, and the statement that creates or migrates them.
 * @see docs/internals/postgres.md#design-of-the-schema
 * @module
 */
import { ARBITER_COLUMNS } from "./arbiter-statements.ts";
import { NODE_COLUMNS } from "./postgres-discovery.ts";
import { DURABLE_COMMIT } from "./postgres-database.ts";
import { tableBehindView } from "./postgres-default-tables.ts";
import { SQLSTATE } from "./postgres-errors.ts";
import { quotedName } from "./connection-options.ts";
import { MIGRATION_LOCK } from "./postgres-view-grants.ts";
import {
  functionSignatures,
  lacksRows,
  postgresFunctions,
  RAISE_LOST_TABLES,
} from "./postgres-functions.ts";
import type { Quote } from "./postgres-functions.ts";
import { POSTGRES_SCHEMA_OPTIONS } from "./postgres-options.ts";
import type { PostgresSchemaOptions } from "./postgres-options.ts";

/**
 * Increase this version whenever a table or a function changes. A migration replaces all functions
 * and creates whatever is missing, including dropped tables.
 */
export const SCHEMA_VERSION = 2;

/**
 * Returns the SQL that creates or migrates the tables of `postgres(pool)`, for use in your own
 * migrations. The SQL is idempotent, and can run while nodes are running.
 *
 * @example
 * ```ts
 * await admin.query(postgresSchema({ role: "my_app" }));
 * ```
 * @throws HearsayError `ERR_OPTION`
 */
export function postgresSchema(options: PostgresSchemaOptions = {}): string {
  const { schema: name, role } = POSTGRES_SCHEMA_OPTIONS.resolve(options);
  const schema = quotedName(name);
  const block = migrationBlock(schema, (body) => `$function$${body}$function$`);
  const sql = `-- The tables of hearsay, version ${SCHEMA_VERSION}.\nDO $migration$${block}$migration$;\n`;
  if (role === undefined) return sql;
  const grantee = quotedName(role);
  return `${sql}
GRANT EXECUTE ON FUNCTION
  ${functionSignatures(schema).join(",\n  ")}
  TO ${grantee};
GRANT USAGE ON SCHEMA ${schema} TO ${grantee};
GRANT SELECT ON ${schema}.migrations TO ${grantee};
GRANT SELECT, INSERT, UPDATE, DELETE
  ON ${schema}.rows, ${schema}.ticks, hearsay_arbiter, hearsay_nodes TO ${grantee};
`;
}

/**
 * The migration that a node runs. It has no dollar quotes, because Sequelize mistakes them for
 * parameters. It never recreates a `rows` table that is known to have existed, because an empty
 * table would issue the same numbers again and would make `pg_restore` fail.
 */
export function migrationStatement(schema: string, hasExisted: boolean): string {
  const existed = hasExisted ? "true" : `to_regclass('${schema}.rows') IS NOT NULL`;
  const guard = `\nIF ${existed} AND ${lacksRows(schema)} THEN ${RAISE_LOST_TABLES}; END IF;`;
  const quote: Quote = (body) => `'${body.replaceAll("'", "''")}'`;
  return `DO ${quote(migrationBlock(schema, quote, guard))}`;
}

/**
 * The block checks whether each object exists before creating it, because `IF NOT EXISTS` needs
 * privileges and takes locks even if the object exists.
 */
function migrationBlock(schema: string, quote: Quote, guard = ""): string {
  return `
BEGIN
PERFORM pg_advisory_xact_lock(${MIGRATION_LOCK});
PERFORM ${DURABLE_COMMIT};${guard}
IF to_regnamespace('${schema}') IS NULL THEN
  CREATE SCHEMA ${schema};
END IF;
IF to_regclass('${schema}.migrations') IS NULL THEN
  CREATE TABLE ${schema}.migrations (version int PRIMARY KEY, applied timestamptz NOT NULL DEFAULT now());
END IF;
IF (SELECT max(version) FROM ${schema}.migrations) > ${SCHEMA_VERSION} THEN
  RAISE 'the schema is newer than version ${SCHEMA_VERSION}' USING ERRCODE = '${SQLSTATE.newerSchema}';
END IF;
${tables(schema)}

${postgresFunctions(schema, SCHEMA_VERSION, quote)}

INSERT INTO ${schema}.migrations (version) VALUES (${SCHEMA_VERSION}) ON CONFLICT DO NOTHING;
END `;
}

/**
 * The views occupy the names that `postgresArbiter` and `postgresDiscovery` use, so that a node
 * with those functions cannot create a second table later. The secondary indexes are on an
 * expression, so that the planner never prefers them to the primary key.
 */
function tables(schema: string): string {
  return `${tableBehindView(schema, "arbiter", ARBITER_COLUMNS)}${tableBehindView(schema, "nodes", NODE_COLUMNS)}
IF to_regclass('${schema}.rows') IS NULL THEN
  CREATE TABLE ${schema}.rows (
    cluster text COLLATE "C",
    map text COLLATE "C",
    key text COLLATE "C", -- a hash if the key is too long for an index
    long_key text,
    stamp bigint NOT NULL, -- microseconds since 1970
    writer text NOT NULL,
    value bytea, -- NULL for a deletion
    expires_at bigint, -- milliseconds since 1970; for a deletion, its time
    xid xid8 NOT NULL DEFAULT pg_current_xact_id(),
    PRIMARY KEY (cluster, map, key)
  );
  CREATE INDEX rows_by_expiry ON ${schema}.rows ((cluster || ''), expires_at) WHERE expires_at IS NOT NULL;
END IF;
IF ${lacksRows(schema)} THEN
  CREATE INDEX rows_by_xid ON ${schema}.rows ((cluster || ''), xid);
END IF;
IF to_regclass('${schema}.ticks') IS NULL THEN
  CREATE TABLE ${schema}.ticks (
    cluster text COLLATE "C",
    ring text COLLATE "C",
    key text COLLATE "C",
    claimant text NOT NULL,
    expires_at bigint NOT NULL,
    PRIMARY KEY (cluster, ring, key)
  );
  CREATE INDEX ticks_by_expiry ON ${schema}.ticks (expires_at);
END IF;`;
}
