/**
 * `hearsay/postgres`: PostgreSQL as the source of truth, for the node option `database`.
 * @see docs/postgres.md
 * @module
 */

export type {
  PostgresOptions,
  PostgresSchemaOptions,
} from "../coordination/database/platform/postgres-options.ts";
export { postgresSchema } from "../coordination/database/platform/postgres-schema.ts";
export { postgres } from "../coordination/database/platform/postgres.ts";
