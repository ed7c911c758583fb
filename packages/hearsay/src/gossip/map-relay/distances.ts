/**
 * Decides whether a new replica must wait for a copy, or may start as an empty map.
 *
 * All neighbours of a new node can be new too, so their empty replicas prove nothing. Each replica
 * therefore announces a lower bound of its distance from a ready replica, as in distance-vector
 * routing: 0 if it is ready, and otherwise one more than the lowest distance among its neighbours.
 *
 *     a ready replica exists    0 ── 1 ── 2 ── 3   the distances settle; the copy spreads outwards
 *     no ready replica exists   8 ── 8 ── 8 ── 8   the distances count up to `HORIZON`
 *
 * The count restarts once, when a node first learns of a ready replica with rows, because that
 * replica may have appeared after the count started. Otherwise a distance can only rise or drop to
 * 0, which limits the number of announcements.
 * @module
 */
import type { PeerId } from "../../core/kernel/index.ts";
import type { MapStore } from "../maps/protocol/index.ts";
import type { RelayContext } from "./context.ts";
import { absent, READY, REMOVED, STATUS_ENTRIES } from "./wire.ts";
import type { Clocks, Flow, ReplicaStatus } from "./wire.ts";

/**
 * The number of hops within which a ready replica is found. With five neighbours per node, eight
 * hops reach 100,000 nodes.
 */
export const HORIZON = 8;

/**
 * A map below this size is fetched from another zone immediately, because waiting would cost more
 * than the transfer.
 */
const LARGE_MAP_BYTES = 256 << 10;

export interface AnnouncedReplica {
  readonly store: MapStore;
  /** Whether a ready replica with rows is known to exist, or to have existed. */
  hasSource: boolean;
}

/** Whether a replica is ready and has rows, or waits for such a replica. */
export function leadsToRows({ store, hasSource }: AnnouncedReplica): boolean {
  return store.search.isActive ? hasSource : store.index.tree.size > 0;
}

/**
 * Selects the replicas whose distances may rise in this step. A replica that knows of a source
 * counts slowly, because many concurrent joins, or a pause of the source, can disconnect nodes
 * temporarily.
 */
export type CountStep = "none" | "withoutSource" | "all";

export class Distances {
  /** The status that this node has announced for each store. */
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

  /**
   * Computes the distance of a replica that is not ready. A neighbour that has not answered counts
   * as distance 0, because it may be ready.
   */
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

  /** Sends a neighbour the status of all replicas, the known clocks, and the first mark. */
  greet(
    peer: PeerId,
    clocks: Clocks | undefined,
    flow: Flow | undefined,
    { effects }: RelayContext,
  ): void {
    if (!this.ofNeighbours.has(peer)) this.ofNeighbours.set(peer, new Map());
    effects.sendLinked(peer, { type: "status", replicas: [...this.own.values()], clocks, flow });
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

  /** Whether a neighbour's replica waits for a copy. */
  isAwaited(store: string): boolean {
    for (const statuses of this.ofNeighbours.values()) {
      const distance = statuses.get(store)?.distance ?? READY;
      if (distance !== READY && distance < HORIZON) return true;
    }
    return false;
  }

  /** Whether the neighbour is fetching its first copy of any map. */
  awaitsCopy(peer: PeerId): boolean {
    for (const { distance, hasSource } of this.ofNeighbours.get(peer)?.values() ?? []) {
      if (hasSource && distance !== READY) return true;
    }
    return false;
  }

  /** Announces a removal immediately, so that it cannot cancel a later answer about the store. */
  withdraw(store: string, { effects }: RelayContext): void {
    this.own.delete(store);
    const replicas = [absent(store, REMOVED)];
    for (const peer of this.ofNeighbours.keys())
      effects.sendLinked(peer, { type: "status", replicas });
  }

  /** Sends all neighbours the statuses that have changed since the last call. */
  announce(all: Iterable<AnnouncedReplica>, step: CountStep, { effects }: RelayContext): void {
    const replicas: ReplicaStatus[] = [];
    const removed = new Set(this.own.keys());
    for (const replica of all) {
      const { name: store, search, budget } = replica.store;
      const distance = search.isActive ? this.next(replica, step) : READY;
      const hasSource = leadsToRows(replica);
      const isLarge = budget.bytes > LARGE_MAP_BYTES || undefined;
      const isSpent = (distance === READY && hasSource && replica.store.isEmpty) || undefined;
      const isPartial = search.gap !== undefined;
      const status = { store, distance, hasSource, isPartial, isLarge, isSpent };
      const last = this.own.get(store);
      if (last?.distance !== distance || last.hasSource !== hasSource || last.isSpent !== isSpent)
        replicas.push(status);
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
