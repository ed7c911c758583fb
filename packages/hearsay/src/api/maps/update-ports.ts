/**
 * What updates need of their node and of their map.
 * @module
 */
import type { MapStore, NodeMapHost } from "../../protocols/maps/replication/index.ts";
import type { Rings } from "../rings/rings.ts";
import type { NodeRequests } from "../requests/node-requests.ts";

/** The name of these requests, and of the ring that has their policy and tags. */
export const UPDATE_REQUESTS = "hearsay.maps";

export interface UpdatingNode {
  readonly requests: Pick<NodeRequests, "handle" | "requestVia">;
  readonly rings: Rings;
}

/** A map that this node holds, whether or not a program uses it here. */
export interface UpdatedMap {
  /** Its name in the cluster. */
  readonly store: string;
  readonly host: NodeMapHost;
  /** Its store, once it has its snapshot and has looked for other replicas. */
  ready(): MapStore | undefined;
  /** Takes effect at once; resolves when the value is on its way. */
  write(key: string, value: Uint8Array | undefined, ttlMs?: number): Promise<void> | undefined;
  /** The store has changed. With `isUrgent`, its snapshot does not wait for the interval. */
  save(isUrgent: boolean): void;
  /** The changes of the store that its snapshot has. */
  savedChanges(): number;
  /** A name for rows that was never used. */
  newReplica(): string;
}
