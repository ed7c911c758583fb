/**
 * What a node asks a provider of discovery.
 * @module
 */
import type { Discovery, DiscoveryQuery } from "../../../core/kernel/index.ts";

export function queryOf(changes: Partial<DiscoveryQuery> = {}): DiscoveryQuery {
  const { signal } = new AbortController();
  const address = "192.0.2.1:7946";
  return { name: "a", address, cluster: undefined, ttlMs: 60_000, signal, ...changes };
}

/** Reads one page, as a gossip node does. */
export async function readPage(
  provider: Discovery,
  from?: string,
  changes: Partial<DiscoveryQuery> = {},
) {
  const page: DiscoveryQuery["page"] = { from };
  const found = await provider.find(queryOf({ enough: 16, page, ...changes }));
  return { found, next: page.next };
}
