/**
 * What a node asks a provider of discovery.
 * @module
 */
import type { DiscoveryQuery } from "../../../core/kernel/index.ts";

export function queryOf(changes: Partial<DiscoveryQuery> = {}): DiscoveryQuery {
  const { signal } = new AbortController();
  const address = "192.0.2.1:7946";
  return { name: "a", address, cluster: undefined, ttlMs: 60_000, signal, ...changes };
}
