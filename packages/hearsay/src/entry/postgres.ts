/**
 * `hearsay/postgres`: PostgreSQL as the source of truth, for the node option `database`.
 * @see docs/postgres.md
 * @module
 */

/** @tier stable */
export { postgres } from "../platform/database/postgres.ts";
export { postgresSchema } from "../platform/database/postgres-schema.ts";
export type {
  PostgresOptions,
  PostgresSchemaOptions,
} from "../platform/database/postgres-options.ts";
export type { PostgresQuery } from "../platform/services/postgres-database.ts";
