/**
 * How publications shape Plumtree's trees: which links become eager or lazy, and which neighbour is the parent.
 *
 *     comes first                 its link is eager, and its sender the parent
 *     comes again                 that link is pruned, unless it is the parent's
 *     the parent prunes the link  it does not know that it is the parent: it is sent a graft
 *     the parent is lost          all links of the tree are eager, until the next publication finds a new parent
 *
 * The paper's single tree has no such parent: there each second copy prunes a link.
 * @module
 */
import { later, NO_PEER } from "../../core/kernel/index.ts";
import type { Instant, PeerId, TenantEffects } from "../../core/kernel/index.ts";
import type { Neighbours } from "../broadcast/neighbours.ts";
import type { PlumtreeConfig } from "./config.ts";
import type { Announcer } from "./missing.ts";
import { ALL_TREES } from "./trees.ts";
import type { Tree, Trees } from "./trees.ts";
import type { Gossip, PlumtreeMessage, Prune } from "./wire.ts";

type Effects = TenantEffects<PlumtreeMessage>;

/** The fields of a received payload that shape the tree; in a batch, those of the last. */
type Arrived = Pick<Gossip, "origin" | "epoch" | "number" | "hops" | "tree">;

/**
 * Publications on others' trees before a node grows its own. An own tree costs one flood, and
 * shortens all later paths.
 */
const BORROWED_PUBLICATIONS = 8;
/**
 * A tree can be borrowed for so long after its owner's last publication. Only publications repair a
 * tree, so a quiet one decays.
 */
const BORROW_WITHIN_MS = 10_000;

export class TreeShaper {
  /** Publications that may still travel on others' trees. */
  private borrowsLeft = BORROWED_PUBLICATIONS;
  /** The node that has published last on its own tree, and until when that tree can be borrowed. */
  private lender = "";
  private lentUntil = 0 as Instant;
  /** The name of this node. Its own tree has no parent here. */
  readonly #self: string;
  readonly #trees: Trees;
  readonly #neighbours: Neighbours;
  readonly #config: PlumtreeConfig;
  /** With a tree for each origin, the neighbour that delivers first is the parent. */
  readonly #hasParents: boolean;

  constructor(self: string, trees: Trees, neighbours: Neighbours, config: PlumtreeConfig) {
    this.#self = self;
    this.#trees = trees;
    this.#neighbours = neighbours;
    this.#config = config;
    this.#hasParents = config.trees === "each";
  }

  /**
   * The tree on which this node publishes next, as messages name it. A node that publishes rarely
   * borrows the tree of a recent publisher, so that nothing floods.
   */
  treeFor(self: string, now: Instant): string {
    if (!this.#hasParents || this.lender === "" || now >= this.lentUntil) this.borrowsLeft = 0;
    if (this.borrowsLeft === 0) return "";
    this.borrowsLeft--;
    return this.lender === self ? "" : this.lender;
  }

  isParent(tree: Tree, peer: PeerId): boolean {
    return this.#hasParents && tree.parent === peer;
  }

  /** A payload has come for the first time. */
  onArrived(
    tree: Tree,
    message: Arrived,
    from: PeerId,
    announcers: readonly Announcer[],
    now: Instant,
    effects: Effects,
  ): void {
    if (!this.#shapesTree(message)) return;
    const wasLazy = tree.makeEager(from);
    if (this.#hasParents) {
      tree.broughtBy(from, message);
      this.lender = message.origin;
      this.lentUntil = later(now, BORROW_WITHIN_MS);
      // The peer sent it before it received this node's prune.
      if (wasLazy) this.#graft(tree, from, effects);
    } else tree.parent = from;
    if (announcers.length === 0) return;
    const nearer = announcers.find(({ hops }) => this.#isNearer(hops, message.hops));
    if (nearer !== undefined && nearer.peer !== from) {
      this.#exchange(tree, from, nearer.peer, effects);
    }
  }

  /** Prunes the link of a duplicate, unless it is the link to the parent. */
  repeated(message: Pick<Gossip, "origin" | "tree">, from: PeerId, effects: Effects): void {
    if (!this.#shapesTree(message)) return;
    const tree = this.#trees.of(message);
    if (this.isParent(tree, from)) return;
    const isOrphaned = this.#hasParents && tree.parent === NO_PEER && tree.name !== this.#self;
    if (isOrphaned) this.#adopt(tree, from, effects);
    else this.#prune(tree, from, effects);
  }

  /** A prune from the parent is stale: it does not know yet that it is the parent. */
  pruned({ tree }: Prune, from: PeerId, effects: Effects): void {
    for (const one of this.#trees.named(tree)) {
      if (tree !== ALL_TREES && this.isParent(one, from)) this.#graft(one, from, effects);
      else one.makeLazy(from);
    }
  }

  /** A neighbour is gone. Whether it was the parent in a tree, and is to be replaced at once. */
  lose(peer: PeerId, effects: Effects): boolean {
    const orphaned = this.#trees.forget(peer);
    if (!this.#config.replaceParent) return false;
    for (const tree of orphaned) {
      for (const neighbour of tree.lazy.splice(0)) this.#graft(tree, neighbour, effects);
    }
    return orphaned.length > 0;
  }

  /** Whether the publication says which links the tree needs: in a tree for each origin, only the owner's do. */
  #shapesTree({ origin, tree }: Pick<Gossip, "origin" | "tree">): boolean {
    return !this.#hasParents || tree === "" || tree === origin;
  }

  #isNearer(announced: number, hops: number): boolean {
    const { optimizeHops } = this.#config;
    return optimizeHops > 0 && hops - announced >= optimizeHops;
  }

  /** Makes a nearer peer our parent in the tree instead of `parent`. */
  #exchange(tree: Tree, parent: PeerId, nearer: PeerId, effects: Effects): void {
    if (!this.#neighbours.has(nearer)) return;
    tree.makeEager(nearer);
    this.#graft(tree, nearer, effects);
    this.#prune(tree, parent, effects);
  }

  /**
   * Takes the sender of a duplicate as the parent if there is none. Otherwise all links with copies
   * in flight would be pruned.
   */
  #adopt(tree: Tree, parent: PeerId, effects: Effects): void {
    tree.parent = parent;
    if (tree.makeEager(parent)) this.#graft(tree, parent, effects);
  }

  #graft(tree: Tree, peer: PeerId, effects: Effects): void {
    effects.sendLinked(peer, { type: "graft", wanted: undefined, tree: tree.name });
  }

  #prune(tree: Tree, peer: PeerId, effects: Effects): void {
    tree.makeLazy(peer);
    effects.sendLinked(peer, { type: "prune", tree: tree.name });
  }
}
