/**
 * The replicas of each store, as the directory lists them. Without a directory, none is listed.
 * @module
 */
import { HAS_DIRECTORY } from "../../core/kernel/index.ts";
import type { DirectoryEffects, DirectoryView, PeerId, Peers } from "../../core/kernel/index.ts";
import { MulticastTree } from "../../core/multicast/index.ts";
import type { InputContext } from "./input-context.ts";
import { ANTI_ENTROPY_CHANNEL } from "./wire.ts";

const NONE: readonly PeerId[] = [];

type ByZone = readonly [near: readonly PeerId[], far: readonly PeerId[]];

export class ListedReplicas {
  readonly #peers: Peers;
  readonly #directory: DirectoryView | undefined;
  /** By the directory's list, which is replaced when it changes. */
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

  /** The other living members that have the store open. */
  of(store: string): readonly PeerId[] {
    return this.#directory?.membersWith("store", store) ?? NONE;
  }

  /** The other living members that run anti-entropy with a directory, suspects included. Each may have any store open. */
  candidates(): PeerId[] {
    const members = [...(this.#directory?.members ?? NONE)];
    return members.filter((peer) => this.#peers.understands(peer, ANTI_ENTROPY_CHANNEL));
  }

  /** Whether the peer is a living member with a directory. */
  isMember(peer: PeerId): boolean {
    return this.#peers.has(peer) && this.named(this.#peers.nameOf(peer)) === peer;
  }

  treeOf(store: string): MulticastTree {
    const replicas = this.of(store);
    let tree = this.#trees.get(replicas);
    if (tree === undefined) {
      tree = new MulticastTree(replicas, this.#directory);
      this.#trees.set(replicas, tree);
    }
    return tree;
  }

  /** The replicas in the zone of this node, and the others. */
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

  /** Whether the directory says which stores this peer holds. */
  lists(peer: PeerId): boolean {
    const directory = this.#directory;
    if (directory === undefined || !this.#peers.has(peer)) return false;
    return this.#peers.understands(peer, HAS_DIRECTORY);
  }

  /**
   * Whether the peer is too old to be a replica: this node has a directory, and the peer (0.1 or
   * 0.2) has stores but no directory.
   */
  isTooOld(peer: PeerId): boolean {
    if (this.#directory === undefined || this.lists(peer)) return false;
    return this.#peers.understands(peer, ANTI_ENTROPY_CHANNEL);
  }

  /** The living member with this name, if it has a directory. */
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
