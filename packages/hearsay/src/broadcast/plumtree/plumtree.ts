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
import { assertNever, earlier, later, NEVER, NO_PEER } from "../../kernel/index.ts";
import type {
  Instant,
  PeerId,
  Peers,
  Rng,
  Saved,
  TenantEffects,
  TenantInput,
  TenantWire,
} from "../../kernel/index.ts";
import type { Broadcaster } from "../broadcaster.ts";
import type { KeptPublication } from "../kept.ts";
import { Neighbours } from "../neighbours.ts";
import { delivered, MAX_HOPS } from "../publication.ts";
import type { FetchedPublication, PublicationId, PublishCommand } from "../publication.ts";
import { Publisher } from "../publisher.ts";
import type { SavedPublisher } from "../publisher.ts";
import { resolvePlumtreeConfig } from "./config.ts";
import type { PlumtreeConfig } from "./config.ts";
import { MissingPublications } from "./missing.ts";
import type { Announcer, SavedMissing } from "./missing.ts";
import { PLUMTREE_CHANNEL, PLUMTREE_MESSAGES } from "./wire.ts";
import type { SavedTreeChoice } from "./tree-choice.ts";
import { gossipOf, Payloads, singlesOf } from "./payloads.ts";
import type { HeldPublication } from "./payloads.ts";
import { PLUMTREE_RUNS } from "./peers-of-c5a98ea.ts";
import { TreePush } from "./tree-push.ts";
import type { SavedTreePush } from "./tree-push.ts";
import { TreeShaper } from "./tree-shaper.ts";
import { Trees } from "./trees.ts";
import type { SavedTree } from "./trees.ts";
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
  /** Options that differ from the defaults. */
  readonly config?: Partial<PlumtreeConfig>;
  /**
   * Where payloads are found for neighbours that ask for them, such as the log of a `Repaired` around it. It must hold each
   * publication from its event on. @default the machine keeps them itself, by `maxKept` and `maxKeptBytes`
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

interface SavedPlumtree {
  readonly publisher: SavedPublisher;
  readonly neighbours: readonly PeerId[];
  readonly trees: readonly SavedTree[];
  readonly choice: SavedTreeChoice;
  readonly kept: readonly KeptPublication<Gossip>[];
  readonly missing: SavedMissing;
  readonly push: SavedTreePush;
  readonly brokenUntil: Instant;
}

export class Plumtree implements Broadcaster<PlumtreeMessage> {
  readonly name = "plumtree";
  readonly wire: TenantWire<PlumtreeMessage> = WIRE;
  readonly #config: PlumtreeConfig;
  readonly #publisher: Publisher;
  readonly #neighbours: Neighbours;
  readonly #trees: Trees;
  readonly #shaper: TreeShaper;
  readonly #payloads: Payloads;
  readonly #missing: MissingPublications;
  readonly #push: TreePush;
  /** Cached: the host reads it after every input, and most inputs do not change it. */
  #deadline: Instant = NEVER;
  /** Until then announced publications are asked for at once: a parent was lost. */
  #brokenUntil: Instant = 0 as Instant;

  constructor(options: PlumtreeOptions) {
    const { name, epoch, overlay = "hyparview" } = options;
    const config = resolvePlumtreeConfig(options.config);
    this.#config = config;
    this.#publisher = new Publisher({ name, epoch, maxOrigins: config.maxOrigins });
    this.#neighbours = new Neighbours(overlay);
    this.#trees = new Trees(config.trees, config.maxOrigins);
    this.#shaper = new TreeShaper(name, this.#trees, this.#neighbours, config);
    this.#payloads = new Payloads(config, options.kept);
    this.#missing = new MissingPublications(config);
    this.#push = new TreePush(this.#trees, this.#neighbours, config.announceEveryMs, options.peers);
  }

  get deadline(): Instant {
    return this.#deadline;
  }

  /** Neighbours that are sent payloads, in one tree or more. */
  get eager(): readonly PeerId[] {
    return this.#neighbours.members.filter((peer) => !this.#trees.isLazy(peer));
  }

  /** Neighbours that are sent announcements alone. */
  get lazy(): readonly PeerId[] {
    return this.#neighbours.members.filter((peer) => this.#trees.isLazy(peer));
  }

  save(): SavedPlumtree {
    return {
      publisher: this.#publisher.save(),
      neighbours: [...this.#neighbours.members],
      trees: this.#trees.save(),
      choice: this.#shaper.choice.save(),
      kept: this.#payloads.save(),
      missing: this.#missing.save(),
      push: this.#push.save(),
      brokenUntil: this.#brokenUntil,
    };
  }

  restore(saved: Saved): void {
    const { publisher, neighbours, trees, choice, kept, missing, push, brokenUntil } =
      saved as SavedPlumtree;
    this.#brokenUntil = brokenUntil;
    this.#publisher.restore(publisher);
    this.#neighbours.restore(neighbours);
    this.#trees.restore(trees);
    this.#shaper.choice.restore(choice);
    this.#payloads.restore(kept);
    this.#missing.restore(missing);
    this.#push.restore(push);
    this.#rearm();
  }

  resume(id: PublicationId): void {
    this.#publisher.resume(id);
  }

  consult(isUndelivered: (id: PublicationId) => boolean): void {
    this.#publisher.isUndelivered = isUndelivered;
  }

  handle(
    input: TenantInput<PlumtreeMessage, PublishCommand>,
    now: Instant,
    _rng: Rng,
    effects: Effects,
  ): void {
    switch (input.type) {
      case "message":
        if (this.#neighbours.has(input.peer)) {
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
        this.#publisher.onSignal(input.signal);
        if (this.#neighbours.onSignal(input.signal) === "down") {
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
    const sighting = this.#publisher.see(publication, now);
    if (sighting === "new") {
      this.#missing.onArrived(publication);
      const gossip = this.#deliver(publication, "", 0, Math.min(hops, MAX_HOPS - 1), now, effects);
      this.#push.announceRepaired(gossip, now, effects);
    } else effects.drop(sighting);
    this.#rearm();
    return this.#publisher.hasSeen(publication);
  }

  #rearm(): void {
    this.#deadline = earlier(this.#missing.deadline, this.#push.deadline);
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
        return this.#shaper.pruned(message, from, effects);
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
    const publication = this.#publisher.publish(command, now);
    const tree = this.#shaper.treeFor(publication.origin, now);
    const gossip = this.#deliver(publication, tree, command.askAfterMs ?? 0, 0, now, effects);
    this.#push.publish(gossip, now, effects);
  }

  #onGossip(message: Gossip, from: PeerId, now: Instant, effects: Effects): void {
    const sighting = this.#publisher.see(message, now);
    if (sighting !== "new") {
      effects.drop(sighting);
      if (from !== NO_PEER && sighting === "repeated")
        this.#shaper.repeated(message, from, effects);
      return;
    }
    const hops = Math.min(message.hops, MAX_HOPS - 1);
    const announcers = this.#missing.onArrived(message);
    const { tree: treeName, askAfterMs } = message;
    const gossip = this.#deliver(message, treeName, askAfterMs, hops, now, effects);
    const tree = this.#push.forward(gossip, from, now, effects);
    if (from !== NO_PEER) this.#shaper.onArrived(tree, message, from, announcers, now, effects);
  }

  /** Forwards the batch whole if all its publications are new, which is the common case. */
  #onBatch(batch: Batch, from: PeerId, now: Instant, effects: Effects): void {
    const { origin, epoch, number: first, payloads, tree: treeName, askAfterMs } = batch;
    const end = first + payloads.length;
    let known = 0;
    for (let i = first; i < end; i++) if (this.#publisher.has(origin, epoch, i)) known++;
    if (known === payloads.length) {
      effects.drop("repeated");
      if (from !== NO_PEER) this.#shaper.repeated(batch, from, effects);
      return;
    }
    if (known > 0 || this.#publisher.see(batch, now) !== "new") {
      for (const gossip of singlesOf(batch)) this.#onGossip(gossip, from, now, effects);
      return;
    }
    const hops = Math.min(batch.hops, MAX_HOPS - 1);
    let announcers: readonly Announcer[] = [];
    for (let i = 0; i < payloads.length; i++) {
      const { topic } = batch;
      const publication = { origin, epoch, number: first + i, topic, payload: payloads[i] };
      if (i > 0) this.#publisher.see(publication, now);
      announcers = this.#missing.onArrived(publication);
      effects.notify(delivered(publication, hops));
      if (this.#payloads.isKeptHere) {
        this.#payloads.keep(gossipOf(publication, hops + 1, treeName, askAfterMs, undefined), now);
      }
    }
    const tree = this.#push.forward({ ...batch, hops: hops + 1 }, from, now, effects);
    const latest = { origin, epoch, number: end - 1, hops: batch.hops, tree: treeName };
    if (from !== NO_PEER) this.#shaper.onArrived(tree, latest, from, announcers, now, effects);
  }

  #onAnnouncement(announced: Announcement, from: PeerId, now: Instant, effects: Effects): void {
    const { origin, epoch, number: first, more } = announced;
    for (let number = first; number <= first + more; number++) {
      if (this.#publisher.has(origin, epoch, number)) continue;
      if (!this.#miss({ ...announced, number, more: 0 }, from, now)) {
        return effects.drop("tooManyMissing");
      }
    }
  }

  /** A neighbour has a publication that this node lacks. False if too many are missing. */
  #miss(announced: Announcement, from: PeerId, now: Instant): boolean {
    const tree = this.#trees.of(announced);
    // If the parent only announces it, no payload will come by the tree.
    const isParent = this.#shaper.isParent(tree, from);
    const isUrgent = announced.isLate || isParent || now < this.#brokenUntil;
    return this.#missing.announced(announced, tree.name, from, isUrgent, now);
  }

  #onGraft({ wanted, tree }: Graft, from: PeerId, now: Instant, effects: Effects): void {
    for (const one of this.#trees.named(tree)) one.makeEager(from);
    if (wanted === undefined) return;
    const answer = this.#payloads.answerTo(wanted, now);
    if (answer === undefined) effects.drop("graftOfUnknown");
    else effects.sendLinked(from, answer);
  }

  #onTimeout(now: Instant, effects: Effects): void {
    this.#push.batch.release(now, effects);
    this.#askForDue(now, effects);
    this.#push.announcements.flush(now, effects);
  }

  #askForDue(now: Instant, effects: Effects): void {
    for (;;) {
      const request = this.#missing.takeDue(now);
      if (request === undefined) return;
      const { id, peer, tree } = request;
      this.#trees.get(tree).makeEager(peer);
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
    this.#payloads.keep(gossip, now);
    return gossip;
  }

  /**
   * A neighbour is gone. If it was the parent in a tree, missing messages are requested at once.
   */
  #lose(peer: PeerId, now: Instant, effects: Effects): void {
    this.#missing.forget(peer);
    this.#push.announcements.forget(peer);
    if (!this.#shaper.lose(peer, effects)) return;
    this.#brokenUntil = later(now, this.#config.graftAfterMs);
    this.#missing.requestAllNow(now);
    this.#askForDue(now, effects);
  }
}
