/**
 * The state of Plumtree's trees at one node: the lazy neighbours and the parent in each tree.
 *
 *     trees: "one"     one tree for all publishers, as in the paper
 *     trees: "each"    a tree for each publisher (the owner), changed only by its publications
 *
 * Concurrent publications of different publishers take different paths. In a shared tree, each
 * publication prunes links that another publication needs, until parts of the cluster are connected
 * only by lazy links. A tree for each publisher prevents that. `plumtree.ts` decides when a link
 * changes.
 * @module
 */
import { later, LazyMap, NO_PEER, stateClass } from "../../core/kernel/index.ts";
import type { Instant, PeerId } from "../../core/kernel/index.ts";
import type { PublicationId } from "../broadcast/publication.ts";

/** The name of the single tree of the paper. In a `graft` or `prune`, this name means all trees. */
export const ALL_TREES = "";

export class Tree {
  static {
    stateClass("Tree", this);
  }

  readonly name: string;
  /** Neighbours that get announcements instead of payloads. */
  readonly lazy: PeerId[] = [];
  /** The neighbour that delivered the latest publication first. */
  parent: PeerId = NO_PEER;
  /** The epoch and the number of the latest publication. */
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

  /** Makes a neighbour eager, and returns whether it was lazy before. */
  makeEager(peer: PeerId): boolean {
    const index = this.lazy.indexOf(peer);
    if (index >= 0) this.lazy.splice(index, 1);
    return index >= 0;
  }

  /** Makes `peer` the parent, unless a later publication of the owner has already arrived. */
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
  /** The trees by name, ordered from the least to the most recently used. */
  private readonly byName = new LazyMap<string, Tree>();
  /** Caches the most recently used tree. */
  private last: Tree | undefined;

  constructor(kind: "one" | "each", max: number) {
    this.#kind = kind;
    this.#max = max;
  }

  get all(): IterableIterator<Tree> {
    return this.byName.values();
  }

  of({ origin, tree }: { readonly origin: string; readonly tree: string }): Tree {
    return this.get(tree === "" ? origin : tree);
  }

  /** The tree of this owner. A new tree has no lazy neighbours, so its first publication floods. */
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

  /** The parent in the tree of this owner, or `NO_PEER`. */
  parentOf(owner: string): PeerId {
    return this.byName.get(this.#kind === "one" ? ALL_TREES : owner)?.parent ?? NO_PEER;
  }

  /** The trees to which a `graft` or `prune` with this name applies. */
  named(name: string): Iterable<Tree> {
    return name === ALL_TREES && this.#kind === "each" ? this.all : [this.get(name)];
  }

  /** Whether the neighbour is lazy in every tree. */
  isLazy(peer: PeerId): boolean {
    if (this.byName.size === 0) return false;
    for (const tree of this.byName.values()) if (!tree.isLazy(peer)) return false;
    return true;
  }

  /** Removes a lost neighbour. Returns the trees in which it was the parent. */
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

/**
 * The number of publications that a node sends on borrowed trees before it builds its own tree.
 * Building a tree costs one flood, and shortens all later paths.
 */
const BORROWED_PUBLICATIONS = 8;
/**
 * A tree can be borrowed for this long after its owner's last publication. Only publications repair
 * a tree, so an idle tree decays.
 */
const BORROW_WITHIN_MS = 10_000;

/** Lets a node that publishes rarely use the tree of a recent publisher, which saves a flood. */
export class TreeBorrowing {
  private borrowsLeft = BORROWED_PUBLICATIONS;
  /** The node that last published on its own tree, and until when that tree can be borrowed. */
  private lender = "";
  private lentUntil = 0 as Instant;

  /** Records that a publication of `owner` has arrived on the owner's tree. */
  onTreeUsed(owner: string, now: Instant): void {
    this.lender = owner;
    this.lentUntil = later(now, BORROW_WITHIN_MS);
  }

  /** Stops borrowing a tree whose links are all eager, because only its owner can prune them. */
  onTreeBroken(owner: string): void {
    if (owner === this.lender) this.lender = "";
  }

  /**
   * Returns the owner of the tree for this node's next publication, or an empty string for this
   * node's own tree.
   */
  nextTree(self: string, now: Instant): string {
    if (this.lender === "" || now >= this.lentUntil) this.borrowsLeft = 0;
    if (this.borrowsLeft === 0) return "";
    this.borrowsLeft--;
    return this.lender === self ? "" : this.lender;
  }
}
