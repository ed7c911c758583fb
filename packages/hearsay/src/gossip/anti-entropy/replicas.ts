/**
 * The replicas of each store: the live replicas that the directory lists (none without a
 * directory), and the replicas that were declared dead.
 * @module
 */
import { HAS_DIRECTORY, LazyMap } from "../../core/kernel/index.ts";
import type {
  DirectoryEffects,
  DirectoryView,
  PeerId,
  Peers,
  Instant,
} from "../../core/kernel/index.ts";
import { groupTree, MulticastTree } from "../../core/multicast/index.ts";
import type { InputContext } from "./input-context.ts";
import { MISSED_MS } from "./missing-replicas.ts";
import { ANTI_ENTROPY_CHANNEL } from "./wire.ts";

const NONE: readonly PeerId[] = [];

type ByZone = readonly [near: readonly PeerId[], far: readonly PeerId[]];

export class ListedReplicas {
  readonly #peers: Peers;
  readonly #directory: DirectoryView | undefined;
  /**
   * A cache of trees. The key is the directory's list of replicas, which the directory replaces
   * whenever the replicas change.
   */
  #trees = new WeakMap<readonly PeerId[], MulticastTree>();
  #byZone = new WeakMap<readonly PeerId[], ByZone>();

  constructor(directory: DirectoryView | undefined, peers: Peers) {
    this.#peers = peers;
    this.#directory = directory;
  }

  get hasDirectory(): boolean {
    return this.#directory !== undefined;
  }

  /** Whether the directory has the store names of all members. It is false right after a join. */
  get isComplete(): boolean {
    const directory = this.#directory;
    return directory === undefined || (directory.isComplete && directory.unheard.length === 0);
  }

  /** The other live members that have the store open. */
  of(store: string): readonly PeerId[] {
    return this.#directory?.membersWith("store", store) ?? NONE;
  }

  /** The replicas that are not declared idle, as spares are. Only these replicas can be writers. */
  used(store: string): readonly PeerId[] {
    const idle = new Set(this.#directory?.membersWith("idle", store));
    return idle.size === 0 ? this.of(store) : this.of(store).filter((peer) => !idle.has(peer));
  }

  /** Whether this node has declared its own replica idle. */
  isIdleHere(store: string): boolean {
    return this.#directory?.hasDeclared?.("idle", store) === true;
  }

  /** The live members whose stores the directory does not know. */
  get unheard(): PeerId[] {
    const members = this.#directory?.unheard ?? NONE;
    return members.filter((peer) => this.#peers.understands(peer, ANTI_ENTROPY_CHANNEL));
  }

  /**
   * Returns the other live members that run anti-entropy with a directory, including suspects. Any
   * of them may have any store open.
   */
  candidates(): PeerId[] {
    const members = [...(this.#directory?.members ?? NONE)];
    return members.filter((peer) => this.#peers.understands(peer, ANTI_ENTROPY_CHANNEL));
  }

  /**
   * Whether two other replicas stay if the spare of the node `self` leaves. An idle replica counts
   * only if its name is lower, so that two spares never leave because of each other.
   */
  isRedundant(store: string, self: string): boolean {
    const replicas = this.of(store);
    if (replicas.length < 2) return false;
    const idle = new Set(this.#directory?.membersWith("idle", store));
    const stays = (peer: PeerId): boolean => !idle.has(peer) || this.#peers.nameOf(peer) < self;
    return replicas.filter(stays).length >= 2;
  }

  /** Whether there are at most `count` other live members. */
  hasAtMost(count: number): boolean {
    let left = count;
    for (const _ of this.#directory?.members ?? NONE) if (left-- === 0) return false;
    return this.#directory !== undefined;
  }

  /** Whether the peer is a live member with a directory. */
  isMember(peer: PeerId): boolean {
    return this.#peers.has(peer) && this.named(this.#peers.nameOf(peer)) === peer;
  }

  treeOf(store: string): MulticastTree {
    const replicas = this.of(store);
    let tree = this.#trees.get(replicas);
    if (tree === undefined) {
      tree = this.#directory ? groupTree(this.#directory, "store", store) : new MulticastTree(NONE);
      this.#trees.set(replicas, tree);
    }
    return tree;
  }

  /** Returns the replicas in this node's zone, and the replicas in other zones. */
  byZone(store: string): ByZone {
    const all = this.of(store);
    let both = this.#byZone.get(all);
    if (both === undefined) {
      const far = all.filter((peer) => !this.isNear(peer));
      both = [far.length === 0 ? all : all.filter((peer) => this.isNear(peer)), far];
      this.#byZone.set(all, both);
    }
    return both;
  }

  /** Returns whether the directory lists the stores of this peer. */
  lists(peer: PeerId): boolean {
    const directory = this.#directory;
    if (directory === undefined || !this.#peers.has(peer)) return false;
    return this.#peers.understands(peer, HAS_DIRECTORY);
  }

  /**
   * Whether the peer has stores, but cannot be a replica: this node has a directory, and the peer
   * was composed without one.
   */
  lacksDirectory(peer: PeerId): boolean {
    if (this.#directory === undefined || this.lists(peer)) return false;
    return this.#peers.understands(peer, ANTI_ENTROPY_CHANNEL);
  }

  /** The live member with this name, if it has a directory. */
  named(name: string): PeerId | undefined {
    return this.#directory?.member(name);
  }

  /** Whether a replica is in the zone of this node. */
  isNear(peer: PeerId): boolean {
    return this.#directory?.zoneOf(peer) === this.#directory?.zone;
  }

  isDegraded(peer: PeerId): boolean {
    return this.#directory?.isDegraded?.(peer) === true;
  }

  /** Whether this node and the other replicas of a store know each other. */
  isSettled(store: string): boolean {
    return this.#directory?.isSettled("store", store) ?? true;
  }

  declare(name: string, isOpen: boolean, { effects }: InputContext): void {
    if (this.#directory === undefined) return;
    (effects as DirectoryEffects).signalDirectory({ type: "declare", kind: "store", name, isOpen });
  }

  /** Asks the directory to fetch the store names of all members. */
  wake({ effects }: InputContext): void {
    if (this.#directory !== undefined)
      (effects as DirectoryEffects).signalDirectory({ type: "wake" });
  }

  zonesChanged(): void {
    this.#trees = new WeakMap();
    this.#byZone = new WeakMap();
  }
}

/**
 * Remembers the replicas of each open store that were declared dead. They may only be partitioned,
 * so a write that has no other replica left names them as unconfirmed. They are forgotten when the
 * store gains a replica.
 */
export class LostReplicas {
  /** The time at which each replica was declared dead, by store and replica name, oldest first. */
  private readonly stores = new LazyMap<string, Map<string, Instant>>();
  /**
   * Like `stores`, but a replica is removed only when that same replica returns, because another
   * replica does not bring back its writes.
   */
  private readonly absent = new LazyMap<string, Map<string, Instant>>();

  /**
   * Handles a member that has opened or closed a store, or that has joined or left while it had the
   * store open.
   */
  onReplica(store: string, name: string, change: "open" | "closed" | "failed", now: Instant): void {
    this.absent.get(store)?.delete(name);
    if (change === "open") this.stores.delete(store);
    else if (change === "failed") {
      const absent = this.absent.get(store) ?? new Map<string, Instant>();
      for (const [one, at] of absent) {
        if (now - at < MISSED_MS) break;
        absent.delete(one);
      }
      this.absent.set(store, absent.set(name, now));
      this.stores.set(store, (this.stores.get(store) ?? new Map<string, Instant>()).set(name, now));
    }
  }

  closed(store: string): void {
    this.absent.delete(store);
    this.stores.delete(store);
  }

  namesOf(store: string, now: Instant): string[] {
    return recent(this.stores.get(store), now).map(([name]) => name);
  }

  isAbsent(store: string, name: string): boolean {
    return this.absent.get(store)?.has(name) === true;
  }

  /** The dead replicas that have not returned, even if the store has gained other replicas. */
  absentNames(store: string, now: Instant): string[] {
    return recent(this.absent.get(store), now).map(([name]) => name);
  }
}

function recent(deaths: Map<string, Instant> | undefined, now: Instant): [string, Instant][] {
  return [...(deaths ?? [])].filter(([, at]) => now - at < MISSED_MS);
}
