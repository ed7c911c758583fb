/**
 * `hearsay/arbiters`: PostgreSQL or Kubernetes decides which side of a partition continues.
 * @see docs/advanced/arbiters.md
 * @module
 */

/** @tier stable */
export type { Arbiter, ArbiterRecord } from "../core/kernel/index.ts";
export { kubernetesArbiter } from "../platform/arbiters/kubernetes.ts";
export type { KubernetesArbiterOptions } from "../platform/services/kubernetes-options.ts";
export { postgresArbiter } from "../platform/arbiters/postgres.ts";
export type { PostgresQuery } from "../platform/services/postgres-database.ts";
export type { PostgresArbiterOptions } from "../platform/services/postgres-options.ts";
