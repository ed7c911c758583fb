/**
 * The sending side of Plumtree: payloads go to a tree's eager neighbours (eager push), and
 * announcements to its lazy ones (lazy push).
 * @module
 */
import { earlier, NO_PEER } from "../../kernel/index.ts";
import type { Instant, PeerId, Peers, TenantEffects } from "../../kernel/index.ts";
import type { Neighbours } from "../neighbours.ts";
import { Announcements } from "./announcements.ts";
import type { SavedAnnouncements } from "./announcements.ts";
import { OutgoingBatch } from "./outgoing-batch.ts";
import type { SavedOutgoingBatch } from "./outgoing-batch.ts";
import { singlesOf } from "./payloads.ts";
import { readsBatches } from "./peers-of-c5a98ea.ts";
import type { Tree, Trees } from "./trees.ts";
import type { Batch, Gossip, PlumtreeMessage } from "./wire.ts";

type Effects = TenantEffects<PlumtreeMessage>;

/**
 * A node with at least so many neighbours sends to all of them when it publishes on a borrowed
 * tree. In a large overlay, a shorter path is worth a few more copies.
 */
const MIN_NEIGHBOURS_TO_FLOOD = 6;

export interface SavedTreePush {
  readonly announcements: SavedAnnouncements;
  readonly batch: SavedOutgoingBatch;
}

export class TreePush {
  readonly announcements: Announcements;
  readonly batch: OutgoingBatch = new OutgoingBatch((message, now, effects) => {
    this.forward(message, NO_PEER, now, effects);
  });
  readonly #trees: Trees;
  readonly #neighbours: Neighbours;
  readonly #peers: Pick<Peers, "understands"> | undefined;

  constructor(
    trees: Trees,
    neighbours: Neighbours,
    announceEveryMs: number,
    peers: Pick<Peers, "understands"> | undefined,
  ) {
    this.#trees = trees;
    this.#neighbours = neighbours;
    this.#peers = peers;
    this.announcements = new Announcements(announceEveryMs, (peer) => readsBatches(peers, peer));
  }

  get deadline(): Instant {
    return earlier(this.announcements.deadline, this.batch.deadline);
  }

  /** Sends a publication of this node. In a burst, it waits for the rest of its batch. */
  publish(gossip: Gossip, now: Instant, effects: Effects): void {
    if (this.#peers === undefined) this.forward(gossip, NO_PEER, now, effects);
    else this.batch.add(gossip, now, effects);
  }

  /** Sends a message along its tree, but not back to `from`. Returns the tree. */
  forward(message: Gossip | Batch, from: PeerId, now: Instant, effects: Effects): Tree {
    const tree = this.#trees.of(message);
    const neighbours = this.#neighbours.members;
    const isOwn = message.hops === 1;
    const floods = isOwn && message.tree !== "" && neighbours.length >= MIN_NEIGHBOURS_TO_FLOOD;
    let singles: readonly Gossip[] | undefined;
    for (const peer of neighbours) {
      if (peer === from) continue;
      if (tree.isLazy(peer) && !floods) {
        this.announcements.add(peer, message, false, now, effects);
      } else if (message.type === "gossip" || readsBatches(this.#peers, peer)) {
        effects.sendLinked(peer, message);
      } else {
        singles ??= singlesOf(message);
        for (const gossip of singles) effects.sendLinked(peer, gossip);
      }
    }
    return tree;
  }

  /** Announces to all neighbours a publication that came by repair. */
  announceRepaired(gossip: Gossip, now: Instant, effects: Effects): void {
    for (const peer of this.#neighbours.members) {
      this.announcements.add(peer, gossip, true, now, effects);
    }
  }

  save(): SavedTreePush {
    return { announcements: this.announcements.save(), batch: this.batch.save() };
  }

  restore({ announcements, batch }: SavedTreePush): void {
    this.announcements.restore(announcements);
    this.batch.restore(batch);
  }
}
