/**
 * Maintains one spanning tree over the links of an overlay. The node with the lowest id is the
 * root, and each other node's parent is the neighbour with the cheapest route to the root. Nodes
 * announce their routes only when these change, so a stable tree sends nothing.
 *
 * The links are reliable and report when they close, so routes need no expiry. If the root is lost,
 * the hop counts of the routes to it grow until they reach `MAX_TREE_HOPS`, and then the next
 * lowest id becomes the root. While a node is unsure of the tree, it treats all its links as part
 * of the tree, which costs only duplicate messages.
 * @see Perlman 1985, An Algorithm for Distributed Computation of a Spanning Tree in an Extended LAN
 * @see docs/protocols/map-relay.md#the-tree
 * @module
 */
import { earlier, HASHER, later, NEVER, NO_PEER, ROUND_TRIP_MS } from "../../core/kernel/index.ts";
import type { Instant, PeerId } from "../../core/kernel/index.ts";

/** A node's path to the root, as it announces it to one neighbour. */
export interface Route {
  readonly root: number;
  readonly hops: number;
  /** How many of the hops are between zones. */
  readonly crossings: number;
  /** Whether the receiver is the sender's parent. */
  readonly isParent: boolean;
}

export type TreeInput =
  /**
   * A link to a neighbour is up. This input is repeated if the neighbour has forgotten this node.
   */
  | { readonly type: "up"; readonly peer: PeerId; readonly isRemote: boolean }
  | { readonly type: "down"; readonly peer: PeerId }
  /** No route leads through a link that is up but unusable, such as the link to a hung node. */
  | { readonly type: "usable"; readonly peer: PeerId; readonly isUsable: boolean }
  | { readonly type: "route"; readonly peer: PeerId; readonly route: Route }
  | { readonly type: "timeout" };

export interface TreeEffects {
  announce(peer: PeerId, route: Route): void;
  /**
   * Called when this node has a new parent. The link to the old parent may have lost messages that
   * the new parent has.
   */
  parentChanged(peer: PeerId): void;
}

interface Link {
  readonly isRemote: boolean;
  /** The neighbour's route, or `undefined` until it announces one. */
  route: Route | undefined;
  isUsable: boolean;
}

type Path = Omit<Route, "isParent"> & { readonly parent: PeerId };

/**
 * The number of hops from a node to the root of the tree that distributes map writes. A node that
 * is further away starts its own tree, and the links between two trees carry every write.
 */
const MAX_TREE_HOPS = 32;
/** Changes within this time are batched into one announcement. */
const REVIEW_MS = 10;
/**
 * For this time after a change, all links count as part of the tree, so that the neighbours can
 * respond to the change.
 */
const SETTLE_MS = 2 * ROUND_TRIP_MS;

export class SpanningTree {
  deadline: Instant = NEVER;
  readonly #asRoot: Path;
  private readonly links = new Map<PeerId, Link>();
  private path: Path;
  private settledAt = 0 as Instant;

  constructor(name: string) {
    // Hash the name. Otherwise, each short-lived job whose name sorts first would become the root.
    const root = HASHER.begin(0).text(name).low;
    this.path = this.#asRoot = { root, hops: 0, crossings: 0, parent: NO_PEER };
  }

  /** The neighbour that leads to the root, or `NO_PEER` at the root. */
  get parent(): PeerId {
    return this.path.parent;
  }

  /** Whether the link to this neighbour is, or may be, part of the tree. */
  includes(peer: PeerId, now: Instant): boolean {
    const route = this.links.get(peer)?.route;
    const isInDoubt = now < this.settledAt || route?.root !== this.path.root;
    return isInDoubt || route.isParent || peer === this.path.parent;
  }

  handle(input: TreeInput, now: Instant, effects: TreeEffects): void {
    if (input.type === "timeout") return this.#review(now, effects);
    const { peer } = input;
    const link = this.links.get(peer);
    if (input.type === "up") {
      const { route, isUsable = true } = link ?? {};
      this.links.set(peer, { isRemote: input.isRemote, route, isUsable });
      return this.#announce(peer, effects);
    }
    if (link === undefined) return;
    if (input.type === "route") link.route = input.route;
    else if (input.type === "down") this.links.delete(peer);
    else if (link.isUsable === input.isUsable) return;
    else link.isUsable = input.isUsable;
    if (link.route === undefined) return;
    if (input.type !== "usable") this.settledAt = later(now, SETTLE_MS);
    this.deadline = earlier(this.deadline, later(now, REVIEW_MS));
  }

  #review(now: Instant, effects: TreeEffects): void {
    if (now < this.deadline) return;
    this.deadline = NEVER;
    const old = this.path;
    let best = this.#asRoot;
    for (const [parent, { route, isRemote, isUsable }] of this.links) {
      if (!isUsable) continue;
      if (route === undefined || route.isParent || route.hops >= MAX_TREE_HOPS) continue;
      const crossings = Math.min(route.crossings, route.hops) + Number(isRemote);
      const path = { root: route.root, hops: route.hops + 1, crossings, parent };
      const order = compare(path, best);
      if (order < 0 || (order === 0 && parent === old.parent)) best = path;
    }
    if (compare(best, old) === 0 && best.parent === old.parent) return;
    this.path = best;
    if (this.links.get(old.parent)?.isUsable === false) this.settledAt = later(now, SETTLE_MS);
    for (const peer of this.links.keys()) this.#announce(peer, effects);
    if (best.parent !== old.parent && best.parent !== NO_PEER) effects.parentChanged(best.parent);
  }

  #announce(peer: PeerId, effects: TreeEffects): void {
    const { parent, ...route } = this.path;
    effects.announce(peer, { ...route, isParent: peer === parent });
  }
}

/**
 * Sorts the better path first. Any number of hops within a zone is cheaper than one hop between
 * zones.
 */
function compare(a: Path, b: Path): number {
  return a.root - b.root || a.crossings - b.crossings || a.hops - b.hops;
}
