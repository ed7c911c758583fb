/**
 * Manages the replicas that a node has only because of `holdAll`. It opens them, evicts them when
 * the node is full, and removes them when they are abandoned.
 *
 * Nodes with `holdAll` would keep each other's replicas open forever. Each node therefore declares
 * its empty, unused replicas as `idle` in the directory, and removes a replica when all replicas of
 * that map have been idle for `forgetAfterMs`.
 * @see docs/protocols/replica-lifecycle.md
 * @module
 */
import {
  earlier,
  LazyMap,
  LazySet,
  MINUTE_MS,
  NEVER,
  OUTAGE_MS,
  SECOND_MS,
} from "../../../core/kernel/index.ts";
import type { Instant } from "../../../core/kernel/index.ts";
import type { HostedMap, HostedMaps, NodeMapHost } from "../../../gossip/maps/protocol/index.ts";
import type { ResolvedMaps } from "../../../gossip/maps/api/map-options.ts";
import type { Snapshots } from "./snapshots.ts";

export interface HeldMapsDependencies {
  readonly host: NodeMapHost<Snapshots>;
  readonly hosted: HostedMaps;
  readonly options: ResolvedMaps;
  /**
   * Called for a store that another member has open, or that has a snapshot. It may open the store.
   */
  discovered(store: string): void;
  isFull(): boolean;
  /** Whether an open map has a watcher or a policy, which would be lost if the map were closed. */
  isPinned(store: string): boolean;
  /** Closes a map without a hand-over. */
  drop(store: string, keepsSnapshot: boolean): void;
}

/**
 * The number of sweeps per `forgetAfterMs`. There is at least one sweep a minute, and at most one a
 * second.
 */
const SWEEPS = 16;
/** Limits the event-loop pause and the disk calls of one sweep. */
const REMOVALS_PER_SWEEP = 64;

export class HeldMaps {
  readonly #dependencies: HeldMapsDependencies;
  /**
   * The stores that this node has declared idle. `since` is the time from which the store has been
   * unchanged and all of its replicas have been idle.
   */
  readonly #idle = new LazyMap<string, { changes: number; since: Instant }>();
  /** Stores that this node has removed, and that other members still list as idle. */
  readonly #removed = new LazySet<string>();
  /**
   * The store that `hold` is opening. It is cleared if one of the application's listeners asks for
   * the store in the meantime.
   */
  #opening: string | undefined;
  #cancelRetry: (() => void) | undefined;
  #cancelSweep: (() => void) | undefined;
  #isStopped = false;

  constructor(dependencies: HeldMapsDependencies) {
    this.#dependencies = dependencies;
  }

  /** Opens the maps that have snapshots on this machine. */
  start(): void {
    const { host, options, discovered } = this.#dependencies;
    if (options.holdAll) host.snapshots?.scan((stores) => stores.forEach((one) => discovered(one)));
    if (options.holdAll || options.closeUnused === true) this.#sweepLater();
  }

  stop(): void {
    this.#isStopped = true;
    this.#cancelRetry?.();
    this.#cancelSweep?.();
  }

  /** Whether a store is open only because of `holdAll`. */
  has(store: string): boolean {
    return this.#dependencies.hosted.get(store)?.state.reference === "holdAll";
  }

  /** Calls `open` if this node should replicate the store and has capacity for it. */
  hold(store: string, open: () => void): void {
    const { host, hosted, options, isFull } = this.#dependencies;
    if (!options.holdAll) return;
    const isIdle = host.otherReplicas(store) === "idle";
    // An idle map evicts no other map, because the two maps would keep evicting each other.
    if (isIdle && (this.#removed.has(store) || isFull())) return this.#retrySoon();
    if (!this.freeCapacity("unused")) return this.#retrySoon();
    // Declare the replica idle from the start, so that a new member does not restart the idle
    // timers of the other members.
    if (isIdle) this.#setIdle(store, true);
    this.#opening = store;
    open();
    const map = this.#opening === store ? hosted.get(store) : undefined;
    if (map?.state.reference === "program") map.acquire("holdAll");
  }

  /** Called when the application has asked for a store, or a migration takes the store over. */
  used(store: string, reference: "program" | "migration" = "program"): void {
    if (this.#opening === store) this.#opening = undefined;
    if (this.has(store)) this.#dependencies.hosted.get(store)?.acquire(reference);
    this.#setIdle(store, false);
  }

  /** Makes the next call of `hold` open the store, even if this node has removed it. */
  wanted(store: string): void {
    this.#removed.delete(store);
  }

  closed(store: string): void {
    this.#setIdle(store, false);
    this.#retrySoon();
  }

  /**
   * If the node is full, evicts a map that has only tombstones, or else the held map whose other
   * replicas have been silent the longest. Returns whether one more map can be opened.
   * @param spent which maps of tombstones may be evicted. Pass `unused` to make room for another
   *   member's map, because this node would immediately reopen a map that a member uses.
   */
  freeCapacity(spent: "all" | "unused" = "all"): boolean {
    const { host, hosted, isFull, drop } = this.#dependencies;
    if (!isFull()) return true;
    if (this.#isStopped) return false;
    const map = hosted.all.find(
      (one) => this.#isSpent(one) && (spent === "all" || host.otherReplicas(one.store) !== "used"),
    );
    if (map !== undefined) {
      this.#remove(map.store);
      return true;
    }
    let oldest: string | undefined;
    let longestMs = 0;
    for (const { store, state } of hosted.all) {
      if (state.reference !== "holdAll") continue;
      const receivedAt = host.store(store)?.heardAt ?? 0;
      const isUnused = receivedAt === 0 || this.#hasOnlySpares(store);
      const silentMs = isUnused ? Infinity : host.now() - receivedAt;
      if (silentMs > longestMs) [oldest, longestMs] = [store, silentMs];
    }
    if (oldest === undefined || longestMs < OUTAGE_MS) return false;
    drop(oldest, true);
    return true;
  }

  /**
   * Whether only spares remain besides this replica, and one of them has its contents. Such a map
   * is unused, although its spares keep comparing it.
   */
  #hasOnlySpares(store: string): boolean {
    const { host } = this.#dependencies;
    if (this.#idle.has(store) || host.otherReplicas(store) !== "idle") return false;
    const { isShared, partner = "" } = host.store(store)?.copies.unreplicated ?? {};
    return isShared === true && host.replicasOf(store).includes(partner);
  }

  /**
   * Schedules another attempt for stores that did not fit or that this node has closed. This is
   * needed because the directory reports each store only once.
   */
  #retrySoon(): void {
    const { host, options, discovered } = this.#dependencies;
    if (!options.holdAll || this.#isStopped) return;
    this.#cancelRetry ??= host.after(SECOND_MS, () => {
      this.#cancelRetry = undefined;
      for (const store of this.#removed) {
        if (host.otherReplicas(store) !== "idle") this.#removed.delete(store);
      }
      for (const store of host.listedStores) {
        if (!this.#removed.has(store)) discovered(store);
        if (this.#cancelRetry !== undefined) return;
      }
      if (this.#removed.size > 0) this.#retrySoon();
    });
  }

  #sweepLater(): void {
    const { host, hosted, options } = this.#dependencies;
    const ms = Math.min(Math.max(options.config.forgetAfterMs / SWEEPS, SECOND_MS), MINUTE_MS);
    this.#cancelSweep = host.after(ms, () => {
      this.#sweepLater();
      let removals = 0;
      for (const map of hosted.all) {
        if (this.#review(map) && removals++ < REMOVALS_PER_SWEEP) this.#remove(map.store);
      }
    });
  }

  #remove(store: string): void {
    const { host, options, drop } = this.#dependencies;
    if (options.holdAll) this.#removed.add(store);
    // Withdraw the `idle` declaration only after closing the store. Otherwise, other members would
    // briefly see the replica as being in use.
    this.#idle.delete(store);
    drop(store, host.snapshots?.isNeeded(store) === true);
    host.declareIdle(store, false);
  }

  /** Whether a replica has no values, and nothing on this node depends on it. */
  #isUnused({ store, state: { reference } }: HostedMap): boolean {
    const { host, options, isPinned } = this.#dependencies;
    const mayClose =
      reference === "holdAll" || (reference === "program" && options.closeUnused === true);
    return mayClose && host.store(store)?.isEmpty === true && !isPinned(store);
  }

  /** Whether an unused replica is complete, and has tombstones. */
  #isSpent(map: HostedMap): boolean {
    const rows = this.#dependencies.host.store(map.store)?.index.tree.size ?? 0;
    const { use, phase } = map.state;
    return rows > 0 && use === "referenced" && phase === "ready" && this.#isUnused(map);
  }

  /** Updates a replica's `idle` declaration, and returns whether the replica is abandoned. */
  #review(map: HostedMap): boolean {
    const { store: name, state } = map;
    const { host, options } = this.#dependencies;
    const store = host.store(name);
    const { phase, snapshot } = state;
    this.#setIdle(name, this.#isUnused(map));
    const idle = this.#idle.get(name);
    if (idle === undefined || store === undefined) return false;
    const isComplete = phase === "ready" && snapshot === "read" && !store.isLoading;
    if (!isComplete || store.changes !== idle.changes || host.otherReplicas(name) === "used") {
      idle.changes = store.changes;
      idle.since = NEVER;
    } else idle.since = earlier(idle.since, host.now());
    return host.now() - idle.since >= options.config.forgetAfterMs;
  }

  #setIdle(store: string, isIdle: boolean): void {
    if (this.#idle.has(store) === isIdle) return;
    if (isIdle) this.#idle.set(store, { changes: 0, since: NEVER });
    else this.#idle.delete(store);
    this.#dependencies.host.declareIdle(store, isIdle);
  }
}
