/**
 * `hearsay/arbiters`: PostgreSQL or Kubernetes decides which side of a cut network acts.
 * @see docs/arbiters.md
 * @module
 */

/** @tier stable */
export type { Arbiter, ArbiterRecord } from "../kernel/index.ts";
export { kubernetesArbiter } from "../node/arbiters/kubernetes.ts";
export type { KubernetesArbiterOptions } from "../node/services/kubernetes-options.ts";
export { postgresArbiter } from "../node/arbiters/postgres.ts";
export type { PostgresQuery } from "../node/services/postgres-database.ts";
export type { PostgresArbiterOptions } from "../node/services/postgres-options.ts";
