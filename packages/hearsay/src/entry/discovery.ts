/**
 * `hearsay/discovery`: providers that list the instances of a program.
 * @see docs/discovery.md
 * @module
 */

/** @tier stable */
export type { Discovery, DiscoveryQuery } from "../core/kernel/index.ts";
export { dnsDiscovery } from "../platform/discovery/dns.ts";
export type { DnsDiscoveryOptions } from "../platform/discovery/dns.ts";
export { fileDiscovery } from "../platform/discovery/file.ts";
export { kubernetesDiscovery } from "../platform/discovery/kubernetes.ts";
export type { KubernetesDiscoveryOptions } from "../platform/discovery/kubernetes.ts";
export { postgresDiscovery } from "../platform/discovery/postgres.ts";
export type { PostgresDiscoveryOptions } from "../platform/discovery/postgres.ts";
