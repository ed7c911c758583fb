/**
 * `hearsay/arbiters`: arbiters that use PostgreSQL or Kubernetes to decide which side of a network
 * partition keeps working.
 * @see docs/advanced/arbiters.md
 * @module
 */

export { kubernetesArbiter } from "../coordination/arbiters/platform/kubernetes.ts";
export type { PostgresArbiterOptions } from "../coordination/database/platform/connection-options.ts";
export { postgresArbiter } from "../coordination/database/platform/postgres-arbiter.ts";
export type { PostgresQuery } from "../coordination/database/platform/postgres-database.ts";
export type { KubernetesArbiterOptions } from "../runtime/platform/services/kubernetes-options.ts";
