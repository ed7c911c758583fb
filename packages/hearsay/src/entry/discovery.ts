/**
 * `hearsay/discovery`: providers that list the instances of a program.
 * @see docs/discovery.md
 * @module
 */

/** @tier stable */
export type { Discovery, DiscoveryQuery } from "../core/kernel/index.ts";
export { dnsDiscovery } from "../runtime/platform/discovery/dns.ts";
export type { DnsDiscoveryOptions } from "../runtime/platform/discovery/dns.ts";
export { fileDiscovery } from "../runtime/platform/discovery/file.ts";
export { kubernetesDiscovery } from "../runtime/platform/discovery/kubernetes.ts";
export type { KubernetesDiscoveryOptions } from "../runtime/platform/discovery/kubernetes.ts";
export { postgresDiscovery } from "../coordination/database/platform/postgres-discovery.ts";
export type { PostgresDiscoveryOptions } from "../coordination/database/platform/postgres-discovery.ts";
