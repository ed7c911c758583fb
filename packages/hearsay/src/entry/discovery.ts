/**
 * `hearsay/discovery`: providers that list the instances of a program.
 * @see docs/discovery.md
 * @module
 */

/** @tier stable */
export type { Discovery, DiscoveryQuery } from "../kernel/index.ts";
export { dnsDiscovery } from "../node/discovery/dns.ts";
export type { DnsDiscoveryOptions } from "../node/discovery/dns.ts";
export { fileDiscovery } from "../node/discovery/file.ts";
export { kubernetesDiscovery } from "../node/discovery/kubernetes.ts";
export type { KubernetesDiscoveryOptions } from "../node/discovery/kubernetes.ts";
export { postgresDiscovery } from "../node/discovery/postgres.ts";
export type { PostgresDiscoveryOptions } from "../node/discovery/postgres.ts";
