/**
 * `hearsay/discovery`: providers that list the instances of a program.
 * @see docs/discovery.md
 * @module
 */

export { postgresDiscovery } from "../coordination/database/platform/postgres-discovery.ts";
export type { PostgresDiscoveryOptions } from "../coordination/database/platform/postgres-discovery.ts";
export { dnsDiscovery } from "../runtime/platform/discovery/dns.ts";
export type { DnsDiscoveryOptions } from "../runtime/platform/discovery/dns.ts";
export { fileDiscovery } from "../runtime/platform/discovery/file.ts";
export { kubernetesDiscovery } from "../runtime/platform/discovery/kubernetes.ts";
export type { KubernetesDiscoveryOptions } from "../runtime/platform/discovery/kubernetes.ts";
