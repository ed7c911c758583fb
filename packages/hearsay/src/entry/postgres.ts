/**
 * `hearsay/postgres`: PostgreSQL as the source of truth, for the node option `database`.
 * @see docs/postgres.md
 * @module
 */

/** @tier stable */
export { postgres } from "../coordination/database/platform/postgres.ts";
export { postgresSchema } from "../coordination/database/platform/postgres-schema.ts";
export type {
  PostgresOptions,
  PostgresSchemaOptions,
} from "../coordination/database/platform/postgres-options.ts";
export type { PostgresQuery } from "../coordination/database/platform/postgres-database.ts";
