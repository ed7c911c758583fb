/**
 * Plumtree's trees: which neighbours are lazy in each, and which one is this node's parent.
 *
 *     trees: "one"     the paper's: one tree for all publications
 *     trees: "each"    a tree for each origin, which only its owner's publications shape
 *
 * Two publications of different origins that travel at the same time take different ways. In one
 * tree each prunes links of the other, until parts of the cluster are connected by announcements
 * alone. With a tree for each origin that cannot happen.
 * @module
 */
import { LazyMap, NO_PEER, stateClass } from "../../core/kernel/index.ts";
import type { PeerId } from "../../core/kernel/index.ts";
import type { PublicationId } from "../broadcast/publication.ts";

/** The name of the paper's tree. In a `graft` or `prune` it means all trees. */
export const ALL_TREES = "";

export class Tree {
  static {
    stateClass("Tree", this);
  }

  readonly name: string;
  /** Neighbours that get announcements instead of payloads. */
  readonly lazy: PeerId[] = [];
  /** The neighbour that was first to bring the latest publication. */
  parent: PeerId = NO_PEER;
  /** That publication's boot and number. */
  private epoch = 0;
  private number = 0;

  constructor(name: string) {
    this.name = name;
  }

  isLazy(peer: PeerId): boolean {
    return this.lazy.includes(peer);
  }

  makeLazy(peer: PeerId): void {
    if (!this.lazy.includes(peer)) this.lazy.push(peer);
  }

  /** False if it was eager. */
  makeEager(peer: PeerId): boolean {
    const index = this.lazy.indexOf(peer);
    if (index >= 0) this.lazy.splice(index, 1);
    return index >= 0;
  }

  /** `peer` was first to bring this publication of the owner. Publications may overtake each other: the latest counts. */
  broughtBy(peer: PeerId, { epoch, number }: PublicationId): void {
    if (epoch < this.epoch || (epoch === this.epoch && number < this.number)) return;
    this.parent = peer;
    this.epoch = epoch;
    this.number = number;
  }
}

export class Trees {
  readonly #kind: "one" | "each";
  readonly #max: number;
  /** The one that was used longest ago first. */
  private readonly byName = new LazyMap<string, Tree>();
  /** The one that was used last, which is often used again. */
  private last: Tree | undefined;

  constructor(kind: "one" | "each", max: number) {
    this.#kind = kind;
    this.#max = max;
  }

  get all(): IterableIterator<Tree> {
    return this.byName.values();
  }

  /** The tree that a publication travels on. */
  of({ origin, tree }: { readonly origin: string; readonly tree: string }): Tree {
    return this.get(tree === "" ? origin : tree);
  }

  /** The tree of this owner. A new one has no lazy neighbours: its first publication floods. */
  get(owner: string): Tree {
    const name = this.#kind === "one" ? ALL_TREES : owner;
    if (this.last?.name === name) return this.last;
    const tree = this.byName.get(name) ?? new Tree(name);
    this.byName.delete(name);
    this.byName.set(name, tree);
    this.last = tree;
    if (this.byName.size > this.#max) {
      const [oldest] = this.byName.keys();
      if (oldest !== undefined) this.byName.delete(oldest);
    }
    return tree;
  }

  /** Those that a `graft` or `prune` is about. */
  named(name: string): Iterable<Tree> {
    return name === ALL_TREES && this.#kind === "each" ? this.all : [this.get(name)];
  }

  /** Whether no payload travels to this neighbour. */
  isLazy(peer: PeerId): boolean {
    if (this.byName.size === 0) return false;
    for (const tree of this.byName.values()) if (!tree.isLazy(peer)) return false;
    return true;
  }

  /** A neighbour is gone. Returns the trees in which it was the parent. */
  forget(peer: PeerId): readonly Tree[] {
    const orphaned: Tree[] = [];
    for (const tree of this.byName.values()) {
      tree.makeEager(peer);
      if (tree.parent !== peer) continue;
      tree.parent = NO_PEER;
      orphaned.push(tree);
    }
    return orphaned;
  }
}
