/**
 * How full the open maps are, and which of them are known to lack writes.
 * @module
 */
import { SECOND_MS } from "../../../core/kernel/index.ts";
import type { Instant } from "../../../core/kernel/index.ts";
import type { MapsConfig } from "../../../gossip/maps/protocol/index.ts";
import type { Capacity } from "../../../runtime/subsystem/capacity.ts";
import type { MapBackend } from "../../../gossip/maps/api/map-backend.ts";
import type { DatabaseStatus } from "./backend-provider.ts";

/** A map whose replica on this node may lack writes. */
export interface ReplicaBehind {
  readonly name: string;
  /**
   * `loading`: the map is not ready. `full`: it has no room for the writes of other nodes. `stale`:
   * it is durable, and has not caught up with the database for 10 s.
   */
  readonly reason: "loading" | "full" | "stale";
}

interface Replica {
  readonly shared: { readonly name: string };
  readonly backend: MapBackend;
}

/** A healthy replica catches up at least every 3 s. */
const STALE_MS = 10 * SECOND_MS;

/** Tombstones do not count, because a map forgets them early instead of refusing a write. */
export function mapCapacities(
  replicas: Iterable<Replica>,
  { maxBytes = Infinity, maxMapBytes = Infinity, maxEntries }: MapsConfig & { maxEntries: number },
  durable: DatabaseStatus | undefined,
): Capacity[] {
  const all: Capacity[] = [];
  let inMemory = 0;
  for (const { shared, backend } of replicas) {
    const { name } = shared;
    const { store, table } = backend;
    const storeBytes = store?.room.valueBytes ?? 0;
    inMemory += storeBytes;
    // A partial map is a cache of its rows, and has no limits.
    if (durable?.isPartial(name)) continue;
    all.push({ kind: "mapKeys", name, used: (table ?? store)?.size ?? 0, limit: maxEntries });
    if (maxMapBytes >= maxBytes) continue;
    const used = table === undefined ? storeBytes : table.bytes - table.deletedBytes;
    all.push({ kind: "mapBytes", name, used, limit: maxMapBytes });
  }
  all.push({ kind: "memoryMapBytes", used: inMemory, limit: maxBytes });
  if (durable) all.push({ kind: "durableMapBytes", used: durable.bytes, limit: maxBytes });
  return all;
}

export function replicasBehind(
  replicas: Iterable<Replica>,
  durable: DatabaseStatus | undefined,
  now: Instant,
): ReplicaBehind[] {
  const isStale = durable !== undefined && now - durable.syncedAt > STALE_MS;
  return [...replicas].flatMap(({ shared: { name }, backend }): ReplicaBehind[] => {
    if (backend.store?.isReportedFull) return [{ name, reason: "full" }];
    if (backend.isLoading) return [{ name, reason: "loading" }];
    return isStale && backend.table !== undefined ? [{ name, reason: "stale" }] : [];
  });
}
