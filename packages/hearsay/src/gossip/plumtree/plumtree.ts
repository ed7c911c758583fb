/**
 * Plumtree: a spanning tree that gossip builds and repairs.
 *
 *     eager links   carry payloads            the tree
 *     lazy links    carry announcements       they repair the tree
 *
 *     a payload comes twice      ──▶  prune: this link is lazy from now on
 *     announced, and never came  ──▶  graft: the announcer sends it, and its link is eager from now on
 *
 * Guarantee: every node that the overlay connects gets each publication once, as long as a
 * neighbour keeps it. A stable tree sends one copy to each node. The order is not guaranteed.
 *
 * A neighbour starts as eager, so that the first message floods and leaves a tree. `trees.ts`
 * decides which tree is used.
 * @see Leitão, Pereira, Rodrigues 2007, Epidemic Broadcast Trees, section 3. A sender is never sent
 * its own copy back (line 30 of its algorithm 1 would).
 * @module
 */
import {
  assertNever,
  earlier,
  later,
  NEVER,
  NO_PEER,
  restoreState,
  saveState,
  wiring,
} from "../../core/kernel/index.ts";
import type {
  Instant,
  PeerId,
  Peers,
  Rng,
  RouteEffects,
  Saved,
  TenantEffects,
  TenantInput,
  TenantWire,
} from "../../core/kernel/index.ts";
import type { Broadcaster } from "../broadcast/broadcaster.ts";
import { Neighbours } from "../broadcast/neighbours.ts";
import { delivered, MAX_HOPS } from "../broadcast/publication.ts";
import type {
  FetchedPublication,
  PublicationId,
  PublishCommand,
} from "../broadcast/publication.ts";
import { Publisher } from "../broadcast/publisher.ts";
import type { Sequencer } from "../broadcast/publisher.ts";
import { maxLinkedPayload, refuses } from "../broadcast/refusal.ts";
import { Announcements, OutgoingBatch } from "./batching.ts";
import { resolvePlumtreeConfig } from "./config.ts";
import type { PlumtreeConfig } from "./config.ts";
import { MissingPublications } from "./missing.ts";
import type { Announcer } from "./missing.ts";
import { Payloads } from "./payloads.ts";
import type { HeldPublication } from "./payloads.ts";
import { TreeShaper } from "./tree-shaper.ts";
import { Trees } from "./trees.ts";
import type { Tree } from "./trees.ts";
import { PLUMTREE_CHANNEL, PLUMTREE_MESSAGES, PLUMTREE_RUNS, gossipOf, singlesOf } from "./wire.ts";
import type { Announcement, Batch, Gossip, Graft, PlumtreeMessage } from "./wire.ts";

/** Options of `Plumtree`. */
export interface PlumtreeOptions {
  /** The name of this node. */
  readonly name: string;
  /**
   * Seconds since 1970 at boot: distinguishes publications of this run from those of an earlier
   * one.
   */
  readonly epoch: number;
  /** Name of the overlay whose links it uses. @default "hyparview" */
  readonly overlay?: string;
  /** The composition's `maxFrameBytes`, which limits the size of a payload. @default 1 MiB */
  readonly frameBytes?: number;
  /** Options that differ from the defaults. */
  readonly config?: Partial<PlumtreeConfig>;
  /**
   * The source of the payloads that neighbours request, such as the log of an enclosing `Repaired`.
   * The source must hold each publication from the moment of its delivery.
   * @default the machine keeps them itself, by `maxKept` and `maxKeptBytes`
   */
  readonly kept?: (id: PublicationId) => HeldPublication | undefined;
  /**
   * Knows which neighbours read batches. @default none: publications of a burst travel one by one
   */
  readonly peers?: Pick<Peers, "understands">;
}

type Effects = TenantEffects<PlumtreeMessage>;

const WIRE: TenantWire<PlumtreeMessage> = {
  channel: PLUMTREE_CHANNEL,
  capabilities: [PLUMTREE_RUNS],
  messages: PLUMTREE_MESSAGES,
};

/**
 * A node with at least so many neighbours sends to all of them when it publishes on a borrowed
 * tree. In a large overlay, a shorter path is worth a few more copies.
 */
const MIN_NEIGHBOURS_TO_FLOOD = 6;

export class Plumtree implements Broadcaster<PlumtreeMessage> {
  readonly name = "plumtree";
  readonly wire: TenantWire<PlumtreeMessage> = wiring(WIRE);
  readonly #config: PlumtreeConfig;
  readonly #maxPayloadBytes: number;
  private readonly publisher: Publisher;
  private readonly neighbours: Neighbours;
  private readonly trees: Trees;
  private readonly shaper: TreeShaper;
  private readonly payloads: Payloads;
  private readonly missing: MissingPublications;
  /** Cached: the host reads it after every input, and most inputs do not change it. */
  private dueAt: Instant = NEVER;
  /** Until then announced publications are asked for at once: a parent was lost. */
  private brokenUntil: Instant = 0 as Instant;
  private readonly announcements: Announcements;
  private readonly batch = new OutgoingBatch((message, now, effects) => {
    this.#forward(message, NO_PEER, now, effects);
  });
  readonly #peers: Pick<Peers, "understands"> | undefined;

  constructor(options: PlumtreeOptions) {
    const { name, epoch, overlay = "hyparview" } = options;
    const config = resolvePlumtreeConfig(options.config);
    this.#config = config;
    this.#maxPayloadBytes = maxLinkedPayload(options.frameBytes);
    this.publisher = new Publisher({ name, epoch, maxOrigins: config.maxOrigins });
    this.neighbours = new Neighbours(overlay);
    this.trees = new Trees(config.trees, config.maxOrigins);
    this.shaper = new TreeShaper(name, this.trees, this.neighbours, config);
    this.payloads = new Payloads(config, options.kept);
    this.missing = new MissingPublications(config);
    this.#peers = options.peers;
    this.announcements = new Announcements(config.announceEveryMs, (peer) =>
      this.#readsBatches(peer),
    );
  }

  get deadline(): Instant {
    return this.dueAt;
  }

  /** Neighbours that are sent payloads, in one tree or more. */
  get eager(): readonly PeerId[] {
    return this.neighbours.members.filter((peer) => !this.trees.isLazy(peer));
  }

  /** Neighbours that are sent announcements alone. */
  get lazy(): readonly PeerId[] {
    return this.neighbours.members.filter((peer) => this.trees.isLazy(peer));
  }

  save(): Saved {
    return saveState(this);
  }

  restore(saved: Saved): void {
    restoreState(this, saved);
  }

  resume(id: PublicationId): void {
    this.publisher.resume(id);
  }

  /** @internal */
  delegate(sequencer: Sequencer): void {
    this.publisher.delegate(sequencer);
  }

  consult(isUndelivered: (id: PublicationId) => boolean): void {
    this.publisher.isUndelivered = isUndelivered;
  }

  handle(
    input: TenantInput<PlumtreeMessage, PublishCommand>,
    now: Instant,
    _rng: Rng,
    effects: Effects,
  ): void {
    switch (input.type) {
      case "message":
        if (this.neighbours.has(input.peer)) {
          this.#onMessage(input.message, input.peer, now, effects);
        } else this.#onNonNeighbour(input.message, now, effects);
        break;
      case "timeout":
        this.#onTimeout(now, effects);
        break;
      case "command":
        this.#publish(input.command, now, effects);
        break;
      case "signal":
        this.publisher.onSignal(input.signal);
        if (this.neighbours.onSignal(input.signal) === "down") {
          this.#lose(input.signal.peer, now, effects);
        }
        break;
      default:
        // Links are the overlay's; streams and news are not used.
        return;
    }
    this.#rearm();
  }

  /**
   * Announces the publication to all neighbours, without its payload: most have it already. The
   * others request it at once.
   */
  takeUp(publication: FetchedPublication, hops: number, now: Instant, effects: Effects): boolean {
    const sighting = this.publisher.see(publication, now);
    if (sighting === "new") {
      this.missing.onArrived(publication);
      const gossip = this.#deliver(publication, "", 0, Math.min(hops, MAX_HOPS - 1), now, effects);
      for (const peer of this.neighbours.members)
        this.announcements.add(peer, gossip, true, now, effects);
    } else effects.drop(sighting);
    this.#rearm();
    return this.publisher.hasSeen(publication);
  }

  #rearm(): void {
    this.dueAt = earlier(
      this.missing.deadline,
      earlier(this.announcements.deadline, this.batch.deadline),
    );
  }

  #onMessage(message: PlumtreeMessage, from: PeerId, now: Instant, effects: Effects): void {
    switch (message.type) {
      case "gossip":
        return this.#onGossip(message, from, now, effects);
      case "batch":
        return this.#onBatch(message, from, now, effects);
      case "announce":
        for (const announcement of message.announcements) {
          this.#onAnnouncement(announcement, from, now, effects);
        }
        return this.#askForDue(now, effects);
      case "graft":
        return this.#onGraft(message, from, now, effects);
      case "prune":
        return this.shaper.pruned(message, from, effects);
      default:
        assertNever(message);
    }
  }

  /** The sender is no neighbour any more. Its payloads are still accepted. */
  #onNonNeighbour(message: PlumtreeMessage, now: Instant, effects: Effects): void {
    if (message.type === "gossip") this.#onGossip(message, NO_PEER, now, effects);
    else if (message.type === "batch") this.#onBatch(message, NO_PEER, now, effects);
    else effects.drop("notANeighbour");
  }

  #publish(command: PublishCommand, now: Instant, effects: Effects): void {
    const isTooLarge = command.payload.length > this.#maxPayloadBytes;
    if (refuses(command, isTooLarge && "payloadTooLarge", effects)) return;
    const publication = this.publisher.publish(command, now);
    const tree = this.shaper.treeFor(publication.origin, now);
    const gossip = this.#deliver(publication, tree, command.askAfterMs ?? 0, 0, now, effects);
    if (this.#peers === undefined) this.#forward(gossip, NO_PEER, now, effects);
    else this.batch.add(gossip, now, effects);
  }

  #onGossip(message: Gossip, from: PeerId, now: Instant, effects: Effects): void {
    const sighting = this.publisher.see(message, now);
    if (sighting !== "new") {
      effects.drop(sighting);
      if (from !== NO_PEER && sighting === "repeated") this.shaper.repeated(message, from, effects);
      return;
    }
    const hops = Math.min(message.hops, MAX_HOPS - 1);
    const announcers = this.missing.onArrived(message);
    const { tree: treeName, askAfterMs } = message;
    const gossip = this.#deliver(message, treeName, askAfterMs, hops, now, effects);
    const tree = this.#forward(gossip, from, now, effects);
    if (from !== NO_PEER) this.shaper.onArrived(tree, message, from, announcers, now, effects);
  }

  /** Forwards the batch whole if all its publications are new, which is the common case. */
  #onBatch(batch: Batch, from: PeerId, now: Instant, effects: Effects): void {
    const { origin, epoch, number: first, payloads, tree: treeName, askAfterMs } = batch;
    const end = first + payloads.length;
    let known = 0;
    for (let i = first; i < end; i++) if (this.publisher.has(origin, epoch, i)) known++;
    if (known === payloads.length) {
      effects.drop("repeated");
      if (from !== NO_PEER) this.shaper.repeated(batch, from, effects);
      return;
    }
    if (known > 0 || this.publisher.see(batch, now) !== "new") {
      for (const gossip of singlesOf(batch)) this.#onGossip(gossip, from, now, effects);
      return;
    }
    const hops = Math.min(batch.hops, MAX_HOPS - 1);
    let announcers: readonly Announcer[] = [];
    for (let i = 0; i < payloads.length; i++) {
      const { topic, stamp } = batch;
      const publication = { origin, epoch, number: first + i, topic, payload: payloads[i], stamp };
      if (i > 0) this.publisher.see(publication, now);
      announcers = this.missing.onArrived(publication);
      effects.notify(delivered(publication, hops));
      if (this.payloads.isKeptHere) {
        this.payloads.keep(gossipOf(publication, hops + 1, treeName, askAfterMs, undefined), now);
      }
    }
    const tree = this.#forward({ ...batch, hops: hops + 1 }, from, now, effects);
    const latest = { origin, epoch, number: end - 1, hops: batch.hops, tree: treeName };
    if (from !== NO_PEER) this.shaper.onArrived(tree, latest, from, announcers, now, effects);
  }

  #onAnnouncement(announced: Announcement, from: PeerId, now: Instant, effects: Effects): void {
    const { origin, epoch, number: first, more } = announced;
    for (let number = first; number <= first + more; number++) {
      if (this.publisher.has(origin, epoch, number)) continue;
      if (!this.#miss({ ...announced, number, more: 0 }, from, now)) {
        return effects.drop("tooManyMissing");
      }
    }
  }

  /** A neighbour has a publication that this node lacks. False if too many are missing. */
  #miss(announced: Announcement, from: PeerId, now: Instant): boolean {
    const tree = this.trees.of(announced);
    // If the parent only announces it, no payload will come by the tree.
    const isParent = this.shaper.isParent(tree, from);
    const isUrgent = announced.isLate || isParent || now < this.brokenUntil;
    return this.missing.announced(announced, tree.name, from, isUrgent, now);
  }

  #onGraft({ wanted, tree }: Graft, from: PeerId, now: Instant, effects: Effects): void {
    for (const one of this.trees.named(tree)) one.makeEager(from);
    if (wanted === undefined) return;
    const answer = this.payloads.answerTo(wanted, now);
    if (answer === undefined) effects.drop("graftOfUnknown");
    else effects.sendLinked(from, answer);
  }

  #onTimeout(now: Instant, effects: Effects): void {
    this.batch.release(now, effects);
    this.#askForDue(now, effects);
    this.announcements.flush(now, effects);
  }

  #askForDue(now: Instant, effects: Effects & RouteEffects): void {
    for (;;) {
      const request = this.missing.takeDue(now, effects);
      if (request === undefined) return;
      const { id, peer, tree } = request;
      this.trees.get(tree).makeEager(peer);
      effects.sendLinked(peer, { type: "graft", wanted: id, tree });
    }
  }

  /** Delivers it here and keeps it, as it is passed on. */
  #deliver(
    publication: FetchedPublication,
    tree: string,
    askAfterMs: number,
    hops: number,
    now: Instant,
    effects: Effects,
  ): Gossip {
    const { ageMs } = publication;
    effects.notify(delivered(publication, hops));
    const gossip = gossipOf(publication, hops + 1, tree, askAfterMs, ageMs);
    this.payloads.keep(gossip, now);
    return gossip;
  }

  /**
   * A neighbour is gone. If it was the parent in a tree, missing messages are requested at once.
   */
  #lose(peer: PeerId, now: Instant, effects: Effects): void {
    this.missing.forget(peer);
    this.announcements.forget(peer);
    if (!this.shaper.lose(peer, effects)) return;
    this.brokenUntil = later(now, this.#config.graftAfterMs);
    this.missing.requestAllNow(now);
    this.#askForDue(now, effects);
  }

  // Payloads go to a tree's eager neighbours (eager push), and announcements to its lazy ones (lazy push).

  /** Sends a message along its tree, but not back to `from`. Returns the tree. */
  #forward(message: Gossip | Batch, from: PeerId, now: Instant, effects: Effects): Tree {
    const tree = this.trees.of(message);
    const neighbours = this.neighbours.members;
    const isOwn = message.hops === 1;
    const floods = isOwn && message.tree !== "" && neighbours.length >= MIN_NEIGHBOURS_TO_FLOOD;
    let singles: readonly Gossip[] | undefined;
    for (const peer of neighbours) {
      if (peer === from) continue;
      if (tree.isLazy(peer) && !floods) {
        this.announcements.add(peer, message, false, now, effects);
      } else if (message.type === "gossip" || this.#readsBatches(peer)) {
        effects.sendLinked(peer, message);
      } else {
        singles ??= singlesOf(message);
        for (const gossip of singles) effects.sendLinked(peer, gossip);
      }
    }
    return tree;
  }

  #readsBatches(peer: PeerId): boolean {
    return this.#peers?.understands(peer, PLUMTREE_RUNS) === true;
  }
}
