/**
 * Finds the open maps whose replicas are known to lack writes.
 * @module
 */
import { SECOND_MS } from "../../../core/kernel/index.ts";
import type { Instant } from "../../../core/kernel/index.ts";
import type { MapBackend } from "../../../gossip/maps/api/map-backend.ts";
import type { DatabaseStatus } from "./backend-provider.ts";

/** A map whose replica on this node may lack writes. */
export interface ReplicaBehind {
  readonly name: string;
  /**
   * Why the replica is behind. `loading` means that the map is not ready. `full` means that it has
   * no capacity for the writes of other nodes. `stale` means that the map is durable and has not
   * caught up with the database for 10 s.
   */
  readonly reason: "loading" | "full" | "stale";
}

interface Replica {
  readonly shared: { readonly name: string };
  readonly backend: MapBackend;
}

/** A healthy replica catches up at least every 3 s. */
const STALE_MS = 10 * SECOND_MS;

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
