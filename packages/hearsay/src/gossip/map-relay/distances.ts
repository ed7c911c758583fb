/**
 * Decides whether a new replica must wait for a copy, or may begin as an empty map.
 *
 * All neighbours of a new node can be new too, so their empty replicas prove nothing. Each replica
 * therefore announces a lower bound of its distance from a ready replica, as in distance-vector
 * routing: 0 if it is ready, and otherwise one more than the lowest distance among its neighbours.
 *
 *     a ready replica exists     0 ── 1 ── 2 ── 3      the distances stop, and the copy moves outwards
 *     no ready replica exists    8 ── 8 ── 8 ── 8      the distances count up to `HORIZON`
 *
 * The count restarts once, when a node first hears of a ready replica with rows, because that replica
 * may be newer than the count. Otherwise a distance falls only to 0, which limits the announcements.
 * @module
 */
import type { PeerId } from "../../core/kernel/index.ts";
import type { MapStore } from "../maps/protocol/index.ts";
import type { RelayContext } from "./context.ts";
import { absent, READY, REMOVED, STATUS_ENTRIES } from "./wire.ts";
import type { Clocks, ReplicaStatus } from "./wire.ts";

/** Hops within which a ready replica is found. With five neighbours, they reach 100,000 nodes. */
export const HORIZON = 8;

/** A smaller map comes from another zone at once, because a wait would cost more than its bytes. */
const LARGE_MAP_BYTES = 256 << 10;

export interface AnnouncedReplica {
  readonly store: MapStore;
  /** Whether a ready replica with rows is known to exist, or to have existed. */
  hasSource: boolean;
}

/** Whether a replica is ready and has rows, or waits for such a replica. */
export function leadsToRows({ store, hasSource }: AnnouncedReplica): boolean {
  return store.search.isOn ? hasSource : store.index.tree.size > 0;
}

/**
 * Whose distances may rise now. A replica that knows of a source counts slowly, because many joins at
 * once, or a pause of the source, can cut nodes off for a while.
 */
export type CountStep = "none" | "withoutSource" | "all";

export class Distances {
  /** What this node has announced, by store. */
  private readonly own = new Map<string, ReplicaStatus>();
  private readonly ofNeighbours = new Map<PeerId, Map<string, ReplicaStatus>>();

  /** The status that a neighbour has announced. */
  of(peer: PeerId, store: string): ReplicaStatus | undefined {
    return this.ofNeighbours.get(peer)?.get(store);
  }

  /** Whether this node or the neighbour has announced a ready replica. */
  isEitherReady(peer: PeerId, store: string): boolean {
    return this.own.get(store)?.distance === READY || this.of(peer, store)?.distance === READY;
  }

  /** The distance of a replica that is not ready. A neighbour that has not answered may be ready. */
  next({ store: { name }, hasSource }: AnnouncedReplica, step: CountStep): number {
    const mayRise = step === "all" || (step === "withoutSource" && !hasSource);
    const boundOf = (status: ReplicaStatus | undefined): number =>
      status && (status.hasSource === hasSource || status.distance >= HORIZON)
        ? status.distance
        : READY;
    let nearest = mayRise ? HORIZON : READY;
    for (const statuses of this.ofNeighbours.values()) {
      nearest = Math.min(nearest, boundOf(statuses.get(name)));
    }
    const own = this.own.get(name);
    const counted = own?.hasSource === hasSource ? own.distance : READY;
    return Math.min(HORIZON, Math.max(nearest + 1, counted));
  }

  /** Sends a neighbour the status of all replicas, and the known clocks. */
  greet(peer: PeerId, clocks: Clocks | undefined, { effects }: RelayContext): void {
    if (!this.ofNeighbours.has(peer)) this.ofNeighbours.set(peer, new Map());
    effects.sendLinked(peer, { type: "status", replicas: [...this.own.values()], clocks });
  }

  forget(peer: PeerId): void {
    this.ofNeighbours.delete(peer);
  }

  onStatus(status: ReplicaStatus, peer: PeerId): void {
    const { store, distance } = status;
    const statuses = this.ofNeighbours.get(peer) as Map<string, ReplicaStatus>;
    statuses.delete(store);
    if (distance !== REMOVED && statuses.size < STATUS_ENTRIES) statuses.set(store, status);
  }

  /** Tells all neighbours what has changed since the last call. */
  announce(all: Iterable<AnnouncedReplica>, step: CountStep, { effects }: RelayContext): void {
    const replicas: ReplicaStatus[] = [];
    const removed = new Set(this.own.keys());
    for (const replica of all) {
      const { name: store, search, room } = replica.store;
      const distance = search.isOn ? this.next(replica, step) : READY;
      const hasSource = leadsToRows(replica);
      const isLarge = room.bytes > LARGE_MAP_BYTES || undefined;
      const status = { store, distance, hasSource, isPartial: search.gap !== undefined, isLarge };
      const last = this.own.get(store);
      if (last?.distance !== distance || last.hasSource !== hasSource) replicas.push(status);
      this.own.set(store, status);
      removed.delete(store);
    }
    for (const store of removed) {
      this.own.delete(store);
      replicas.push(absent(store, REMOVED));
    }
    if (replicas.length === 0) return;
    const status = { type: "status", replicas } as const;
    for (const peer of this.ofNeighbours.keys()) effects.sendLinked(peer, status);
  }
}
