/**
 * Plumtree (push-lazy-push multicast tree): broadcast along a spanning tree that repairs itself.
 *
 * An overlay such as HyParView supplies the neighbours. The link to each neighbour is either
 *
 *     eager   it carries payloads (GOSSIP); the eager links form the tree
 *     lazy    it carries only the ids of payloads (announcements, the paper's IHAVE)
 *
 * The class follows the order of the paper:
 *
 * 1. Broadcast (`#publish`, `#onGossip`, `#forward`). A node delivers a new payload, sends it to
 *    its other eager neighbours, and announces it to its lazy neighbours.
 * 2. Tree construction (`#onDuplicate`, `#onPrune`). All links start eager, so the first payload
 *    floods. A duplicate proves that its link is redundant: PRUNE makes the link lazy at both ends.
 * 3. Tree repair (`#onAnnouncement`, `#graftOverdue`, `#onGraft`). An announced payload that does
 *    not arrive in time proves that the tree is broken: GRAFT requests the payload from an
 *    announcer, and makes that link eager at both ends.
 * 4. Membership changes (`#onNeighbourDown`). A new neighbour is eager; a lost one is forgotten.
 * 5. Optimization (`#optimize`). A lazy link that offers a much shorter path replaces an eager
 *    link.
 *
 * A node's parent is the neighbour that delivered the latest payload first. The paper has one tree
 * for all publishers. With `trees: "each"`, every publisher has its own tree, and a node never
 * prunes the link to its parent; the code tests `#protectsParent` for these additional rules.
 *
 * Guarantee: every node that the overlay connects delivers each publication once, as long as a
 * neighbour still stores the payload. A stable tree sends one copy to each node. The order is not
 * guaranteed.
 *
 *     trees.ts      the lazy set and the parent of each tree, and which tree a publisher uses
 *     missing.ts    the announcers and the timer of each payload that has not arrived
 *     payloads.ts   the stored payloads, from which grafts are answered
 *     batching.ts   combines outgoing announcements, and bursts of payloads, into fewer messages
 *     delayed-announcements.ts   holds announcements back until their receiver needs them
 *     pacing.ts     in a gossip node, queues the payloads for slow links
 *     backlogs.ts   in a gossip node, the neighbours whose queued payloads are worth waiting for
 *     pieces.ts     in a gossip node, reassembles large payloads
 *     wire.ts       the messages and their codecs
 *
 * @see Leitão, Pereira, Rodrigues 2007, Epidemic Broadcast Trees, section 3. Unlike line 30 of its
 * algorithm 1, a payload is never sent back to its sender.
 * @module
 */
import {
  checkParts,
  assertNever,
  earlier,
  later,
  NEVER,
  NO_PEER,
  RESPONSE_MS,
  restoreState,
  saveState,
  SilenceTimer,
  wiring,
} from "../../core/kernel/index.ts";
import type {
  Instant,
  PathQueries,
  PeerId,
  Peers,
  Rng,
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
import { Backlogs } from "./backlogs.ts";
import { Announcements, OutgoingBatch } from "./batching.ts";
import { resolvePlumtreeConfig } from "./config.ts";
import type { PlumtreeConfig } from "./config.ts";
import { DelayedAnnouncements } from "./delayed-announcements.ts";
import { MissingPublications } from "./missing.ts";
import type { Announcer, Progress } from "./missing.ts";
import type { PacedLink } from "./paced-link.ts";
import { parcelOf } from "./parcel.ts";
import type { Parcel } from "./parcel.ts";
import { Pacing } from "./pacing.ts";
import { Payloads } from "./payloads.ts";
import type { HeldPublication } from "./payloads.ts";
import { Pieces } from "./pieces.ts";
import { ALL_TREES, TreeBorrowing, Trees } from "./trees.ts";
import type { Tree } from "./trees.ts";
import {
  PLUMTREE_CHANNEL,
  PLUMTREE_MESSAGES,
  PLUMTREE_BATCHES,
  gossipOf,
  singlesOf,
} from "./wire.ts";
import type { Announcement, Batch, Gossip, Graft, Piece, PlumtreeMessage, Prune } from "./wire.ts";

/** Options of `Plumtree`. */
export interface PlumtreeOptions {
  /** The name of this node. */
  readonly name: string;
  /**
   * The node's start time in seconds since 1970, which distinguishes its publications from those
   * before a restart.
   */
  readonly epoch: number;
  /** The name of the overlay whose links Plumtree uses. @default "hyparview" */
  readonly overlay?: string;
  /** The composition's `maxFrameBytes`, which limits the size of a payload. @default 1 MiB */
  readonly frameBytes?: number;
  /** Options that differ from the defaults. */
  readonly config?: Partial<PlumtreeConfig>;
  /**
   * Looks up the payloads that neighbours request, for example in the log of an enclosing
   * `Repaired`. Each publication must be available from the moment of its delivery.
   * @default Plumtree stores the payloads itself, up to `maxKept` and `maxKeptBytes`
   */
  readonly kept?: (id: PublicationId) => HeldPublication | undefined;
  /**
   * The peer table, which tells which neighbours can decode batches.
   * @default none, so each publication is sent in its own message
   */
  readonly peers?: Pick<Peers, "understands">;
}

type Effects = TenantEffects<PlumtreeMessage> & PathQueries;

/** The fields of a received payload that shape the tree; for a batch, those of its last payload. */
type Arrival = Pick<Gossip, "origin" | "epoch" | "number" | "hops" | "tree"> &
  Partial<Pick<Gossip, "ageMs">>;

const WIRE: TenantWire<PlumtreeMessage> = {
  channel: PLUMTREE_CHANNEL,
  capabilities: [PLUMTREE_BATCHES],
  messages: PLUMTREE_MESSAGES,
};

/**
 * A node with at least this many neighbours sends to all of them when it publishes on a borrowed
 * tree. In a large overlay, a shorter path is worth a few more copies.
 */
const MIN_NEIGHBOURS_TO_FLOOD = 6;

export class Plumtree implements Broadcaster<PlumtreeMessage> {
  readonly name = "plumtree";
  readonly wire: TenantWire<PlumtreeMessage> = wiring(WIRE);
  readonly #config: PlumtreeConfig;
  readonly #self: string;
  /** Whether each publisher has its own tree, in which the link to the parent is never pruned. */
  readonly #protectsParent: boolean;
  readonly #maxPayloadBytes: number;
  private readonly publisher: Publisher;
  private readonly neighbours: Neighbours;
  private readonly trees: Trees;
  private readonly borrowing = new TreeBorrowing();
  private readonly payloads: Payloads;
  private readonly missing: MissingPublications;
  /**
   * The deadline is cached, because the host reads it after every input, and most inputs do not
   * change it.
   */
  private dueAt: Instant = NEVER;
  /** After the loss of a parent, announced payloads are requested without delay until this time. */
  private brokenUntil: Instant = 0 as Instant;
  private readonly announcements: Announcements;
  private readonly delayed: DelayedAnnouncements | undefined;
  private readonly batch: OutgoingBatch;
  readonly #peers: Pick<Peers, "understands"> | undefined;
  /** These parts exist once a neighbour paces its link, which only gossip nodes do. */
  private pacing: Pacing | undefined = undefined;
  private backlogs: Backlogs | undefined = undefined;
  private pieces: Pieces | undefined = undefined;
  private answers: SilenceTimer | undefined = undefined;

  constructor(options: PlumtreeOptions) {
    const {
      name,
      epoch,
      overlay = "hyparview",
    } = checkParts(options, { overlay: true, frameBytes: true, config: true, kept: true });
    const config = resolvePlumtreeConfig(options.config);
    this.#config = config;
    this.#self = name;
    this.#protectsParent = config.trees === "each";
    this.#maxPayloadBytes = maxLinkedPayload(options.frameBytes);
    this.batch = new OutgoingBatch(this.#maxPayloadBytes, (message, now, effects) => {
      this.#forward(message, NO_PEER, now, effects);
    });
    this.publisher = new Publisher({ name, epoch, maxOrigins: config.maxOrigins });
    this.neighbours = new Neighbours(overlay);
    this.trees = new Trees(config.trees, config.maxOrigins);
    this.payloads = new Payloads(config, options.kept);
    this.missing = new MissingPublications(config);
    this.#peers = options.peers;
    this.announcements = new Announcements(
      config.announceEveryMs,
      (peer) => this.#readsBatches(peer),
      (peer, announcements, now, effects) => {
        if (this.delayed !== undefined) this.delayed.add(peer, announcements, now, effects);
        else effects.sendLinked(peer, { type: "announce", announcements });
      },
    );
    // Only the optimization needs an announcement before the payload is overdue.
    const delays = config.optimizeHops === 0 && config.announceEveryMs > 0;
    this.delayed = delays ? new DelayedAnnouncements(config.graftAfterMs) : undefined;
  }

  get deadline(): Instant {
    return this.dueAt;
  }

  /** The neighbours that receive payloads in at least one tree. */
  get eager(): readonly PeerId[] {
    return this.neighbours.members.filter((peer) => !this.trees.isLazy(peer));
  }

  /** The neighbours that receive only announcements. */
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

  /** Paces the link of a peer that answers checkpoints. @internal */
  pace(peer: PeerId): void {
    this.answers ??= new SilenceTimer();
    this.pacing ??= new Pacing(this.#config.maxKeptBytes, this.trees, this.neighbours);
    this.pacing.add(peer);
  }

  /** The link to a peer, if it is paced. @internal */
  pacedLink(peer: PeerId): PacedLink | undefined {
    return this.pacing?.linkTo(peer);
  }

  /** Whether so many payloads are queued that a publisher should wait. @internal */
  isWaitedFor(now: Instant): boolean {
    return this.pacing?.isWaitedFor(now) === true;
  }

  /** Whether a publication is part of a backlog that will reach the peer. @internal */
  isOnItsWay(id: PublicationId, peer: PeerId, now: Instant): boolean {
    return this.pacing?.isOnItsWay(id, peer, now) === true;
  }

  /** Whether a long backlog of this origin's publications is arriving. @internal */
  isCatchingUp(origin: string, now: Instant, links: PathQueries): boolean {
    const parent = this.trees.parentOf(origin);
    return this.backlogs?.isArriving(parent, now, links, RESPONSE_MS) === true;
  }

  consult(isUndelivered: (id: PublicationId) => boolean): void {
    this.publisher.isUndelivered = isUndelivered;
  }

  handle(
    input: TenantInput<PlumtreeMessage, PublishCommand>,
    now: Instant,
    rng: Rng,
    effects: TenantEffects<PlumtreeMessage>,
  ): void {
    switch (input.type) {
      case "message":
        if (this.neighbours.has(input.peer)) {
          this.#onMessage(input.message, input.peer, now, effects);
        } else this.#onNonNeighbour(input.message, input.peer, now, effects);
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
          this.#onNeighbourDown(input.signal.peer, now, effects);
        }
        break;
      case "linkDown":
        return this.#forgetLink(input.peer);
      default:
        // The overlay manages the links. Plumtree uses no streams and no piggybacked gossip.
        return;
    }
    this.delayed?.schedule(now, rng);
    this.#rearm();
  }

  /**
   * Delivers a publication that was fetched outside the tree, and announces it to all neighbours.
   * Most neighbours already have the payload, and the others request it immediately.
   */
  acceptFetched(
    publication: FetchedPublication,
    hops: number,
    now: Instant,
    effects: TenantEffects<PlumtreeMessage>,
  ): boolean {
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

  #onMessage(message: PlumtreeMessage, from: PeerId, now: Instant, effects: Effects): void {
    switch (message.type) {
      case "gossip":
        return this.#onGossip(message, from, now, effects);
      case "batch":
        return this.#onBatch(message, from, now, effects);
      case "announce":
        this.delayed?.omit(from, message.announcements);
        for (const announcement of message.announcements) {
          this.#onAnnouncement(announcement, from, now, effects);
        }
        return this.#graftOverdue(now, effects);
      case "graft":
        return this.#onGraft(message, from, now, effects);
      case "prune":
        return this.#onPrune(message, from, now, effects);
      case "checkpoint":
        effects.sendLinked(from, { type: "ack", ticket: message.ticket });
        this.backlogs ??= new Backlogs(this.#config.graftAgainMs);
        if (this.backlogs.onCheckpoint(from, message.pauseMs, now)) this.missing.resume(now);
        return;
      case "piece":
        return this.#onPiece(message, from, now, effects);
      case "ack":
        return this.pacing?.onAck(from, message.ticket, now, effects);
      default:
        assertNever(message);
    }
  }

  /**
   * Handles a message from a sender that is no longer a neighbour. It cannot change a tree, but a
   * repair on its link still needs acks.
   */
  #onNonNeighbour(message: PlumtreeMessage, from: PeerId, now: Instant, effects: Effects): void {
    if (message.type === "gossip") this.#onGossip(message, NO_PEER, now, effects);
    else if (message.type === "batch") this.#onBatch(message, NO_PEER, now, effects);
    else if (message.type === "ack") this.pacing?.onAck(from, message.ticket, now, effects);
    else if (message.type === "checkpoint" && from !== NO_PEER)
      effects.sendLinked(from, { type: "ack", ticket: message.ticket });
    else effects.drop("notANeighbour");
  }

  #onTimeout(now: Instant, effects: Effects): void {
    this.batch.release(now, effects);
    this.#graftOverdue(now, effects);
    this.announcements.flush(now, effects);
    this.delayed?.flush(now, effects);
    this.pacing?.onTimeout(now, effects);
  }

  #rearm(): void {
    this.dueAt = earlier(
      earlier(this.missing.deadline, this.delayed?.deadline ?? NEVER),
      earlier(this.announcements.deadline, this.batch.deadline),
    );
  }

  // 1. Broadcast: eager push and lazy push (the paper's algorithm 1)

  #publish(command: PublishCommand, now: Instant, effects: Effects): void {
    const isTooLarge = command.payload.length > this.#maxPayloadBytes;
    if (refuses(command, isTooLarge && "payloadTooLarge", effects)) return;
    const publication = this.publisher.publish(command, now);
    const tree = this.borrowing.nextTree(publication.origin, now);
    const gossip = this.#deliver(publication, tree, command.askAfterMs ?? 0, 0, now, effects);
    if (this.#peers === undefined) this.#forward(gossip, NO_PEER, now, effects);
    else this.batch.add(gossip, now, effects);
  }

  /** Delivers and forwards a new payload. `from` is `NO_PEER` if the sender is not a neighbour. */
  #onGossip(message: Gossip, from: PeerId, now: Instant, effects: Effects): void {
    const sighting = this.publisher.see(message, now);
    if (sighting !== "new") {
      effects.drop(sighting);
      if (from !== NO_PEER && sighting === "repeated")
        this.#onDuplicate(message, from, now, effects);
      return;
    }
    const hops = Math.min(message.hops, MAX_HOPS - 1);
    const isLate = this.#noteArrival(message, now);
    const announcers = this.missing.onArrived(message);
    const { tree: treeName, askAfterMs } = message;
    const gossip = this.#deliver(message, treeName, askAfterMs, hops, now, effects);
    const tree = this.#forward(gossip, from, now, effects, isLate);
    if (from !== NO_PEER) this.#onFirstCopy(tree, message, from, announcers, now, effects);
  }

  /**
   * Measures how long the answer to a graft took. Returns whether the payload is late because it
   * waited in a backlog, although a neighbour has had it for a while.
   */
  #noteArrival(id: PublicationId, now: Instant): boolean {
    if (this.answers === undefined) return false;
    const { asked, isPostponed = false } = this.missing.find(id) ?? {};
    if (asked !== undefined && !isPostponed) this.answers.onProgress(now - asked.at);
    return isPostponed;
  }

  /** Delivers a publication locally, and stores it for grafts. Returns the message to forward. */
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
   * Sends a message to the eager neighbours of its tree, and announces it to the lazy neighbours,
   * except to `from`. Returns the tree.
   * @param isLate whether to send announcements only, so that the children of a node on a slow line
   * move to faster parents
   */
  #forward(
    message: Gossip | Batch,
    from: PeerId,
    now: Instant,
    effects: Effects,
    isLate = false,
  ): Tree {
    const tree = this.trees.of(message);
    const neighbours = this.neighbours.members;
    const isOwn = message.hops === 1;
    const floods = isOwn && message.tree !== "" && neighbours.length >= MIN_NEIGHBOURS_TO_FLOOD;
    const pacing = this.pacing;
    const relay = pacing?.relayOf(tree.name, now);
    let singles: readonly Gossip[] | undefined;
    let parcel: Parcel | undefined;
    for (const peer of relay === undefined || relay === from ? neighbours : [relay]) {
      if (peer === from) continue;
      if (isLate || (tree.isLazy(peer) && !floods && peer !== relay)) {
        this.announcements.add(peer, message, false, now, effects);
      } else if (pacing?.linkTo(peer) !== undefined) {
        parcel ??= parcelOf(message, tree.name, now);
        pacing.send(peer, parcel, now, effects);
      } else if (message.type === "gossip" || this.#readsBatches(peer)) {
        effects.sendLinked(peer, message);
      } else {
        singles ??= singlesOf(message);
        for (const gossip of singles) effects.sendLinked(peer, gossip);
      }
    }
    return tree;
  }

  // 2. Tree construction: the link of the first copy is eager, and the links of duplicates are
  //    pruned

  #onFirstCopy(
    tree: Tree,
    message: Arrival,
    from: PeerId,
    announcers: readonly Announcer[],
    now: Instant,
    effects: Effects,
  ): void {
    if (!this.#shapesTree(message)) return;
    if (from !== tree.parent && this.backlogs?.isArriving(tree.parent, now, effects) === true) {
      // Keep a parent whose backlog is arriving, because a change of the parent restarts the
      // backlog.
      if (!tree.isLazy(from)) this.#prune(tree, from, effects);
      return;
    }
    const wasLazy = tree.makeEager(from);
    if (this.#protectsParent) {
      tree.broughtBy(from, message);
      // A payload with an age does not prove that the tree is connected. Several nodes may have
      // fetched it outside the tree, and the links between their subtrees are then pruned.
      if (message.ageMs === undefined) this.borrowing.onTreeUsed(message.origin, now);
      // The payload crossed this node's PRUNE in flight, so the sender must undo that PRUNE.
      if (wasLazy) this.#graft(tree, from, undefined, effects);
    } else tree.parent = from;
    if (announcers.length > 0) this.#optimize(tree, message.hops, from, announcers, effects);
  }

  /** Prunes the link of a duplicate, unless the tree needs the link. */
  #onDuplicate(
    message: Pick<Gossip, "origin" | "tree">,
    from: PeerId,
    now: Instant,
    effects: Effects,
  ): void {
    if (!this.#shapesTree(message)) return;
    const tree = this.trees.of(message);
    if (this.#isProtectedParent(tree, from)) return;
    const needsParent = this.#protectsParent && tree.parent === NO_PEER && tree.name !== this.#self;
    if (!needsParent) {
      const isAdmitted = this.pacing?.admitsPrune(from, tree.name, now) !== false;
      if (isAdmitted || !tree.isLazy(from)) this.#prune(tree, from, effects);
      return;
    }
    // Without a parent, every link with a copy in flight would be pruned. Keep the first such link.
    tree.parent = from;
    if (tree.isLazy(from)) this.#graft(tree, from, undefined, effects);
  }

  /** Makes the link lazy at both ends. */
  #prune(tree: Tree, peer: PeerId, effects: Effects): void {
    tree.makeLazy(peer);
    effects.sendLinked(peer, { type: "prune", tree: tree.name });
  }

  /** Makes the link lazy. A PRUNE from the parent is out of date, and is answered with a GRAFT. */
  #onPrune({ tree: name }: Prune, from: PeerId, now: Instant, effects: Effects): void {
    this.pacing?.relayIfLineIsFull(from, now, effects);
    for (const tree of this.trees.named(name)) {
      if (name !== ALL_TREES && this.#isProtectedParent(tree, from)) {
        // The graft changes only the parent's end of the link. This node's end keeps its state.
        effects.sendLinked(from, { type: "graft", wanted: undefined, tree: tree.name });
      } else if (tree.name !== this.#self || this.pacing?.relayOf(tree.name, now) !== from) {
        // The relay of a publisher is never pruned, because no other node has the backlog.
        tree.makeLazy(from);
        for (const { message } of this.pacing?.withdraw(from, tree.name, now, effects) ?? [])
          this.announcements.add(from, message, false, now, effects);
      }
    }
  }

  /**
   * A publication on a borrowed tree starts away from the root, so it must not change that tree.
   */
  #shapesTree({ origin, tree }: Pick<Gossip, "origin" | "tree">): boolean {
    return !this.#protectsParent || tree === "" || tree === origin;
  }

  #isProtectedParent(tree: Tree, peer: PeerId): boolean {
    return this.#protectsParent && tree.parent === peer;
  }

  // 3. Tree repair: a payload that is announced but does not arrive causes a graft (algorithm 2)

  /** Records the announcer of each unknown payload, and starts the payload's timer. */
  #onAnnouncement(announced: Announcement, from: PeerId, now: Instant, effects: Effects): void {
    const { origin, epoch, number: first, more } = announced;
    for (let number = first; number <= first + more; number++) {
      if (this.publisher.has(origin, epoch, number)) continue;
      const tree = this.trees.of(announced);
      // In these cases the tree will not bring the payload, so the timer expires immediately.
      const isUrgent =
        announced.isLate || this.#isProtectedParent(tree, from) || now < this.brokenUntil;
      const single = { ...announced, number, more: 0 };
      if (!this.missing.announced(single, tree.name, from, isUrgent, now)) {
        return effects.drop("tooManyMissing");
      }
    }
  }

  /**
   * Sends the grafts that repair the tree. When a payload has been missing for `graftAfterMs`, the
   * node grafts the link to its first announcer, and after each further `graftAgainMs`, the link to
   * the next announcer.
   */
  #graftOverdue(now: Instant, effects: Effects): void {
    if (now < this.missing.deadline) return;
    const { graftAgainMs } = this.#config;
    const isArriving = (peer: PeerId = NO_PEER): boolean =>
      this.backlogs?.isArriving(peer, now, effects) === true;
    const progress: Progress = {
      isArriving: (tree, asked) => isArriving(this.trees.parentOf(tree)) || isArriving(asked),
      answerMs: this.answers?.limitMs(graftAgainMs) ?? graftAgainMs,
    };
    for (;;) {
      const request = this.missing.takeDue(now, effects, progress);
      if (request === undefined) return;
      this.#graft(this.trees.get(request.tree), request.peer, request.id, effects);
    }
  }

  /** Makes the link eager at both ends, and requests the payload `wanted`, if there is one. */
  #graft(tree: Tree, peer: PeerId, wanted: PublicationId | undefined, effects: Effects): void {
    tree.makeEager(peer);
    effects.sendLinked(peer, { type: "graft", wanted, tree: tree.name });
  }

  /** Makes the link eager, and sends the requested payload if it is still stored. */
  #onGraft({ wanted, tree: name }: Graft, from: PeerId, now: Instant, effects: Effects): void {
    for (const tree of this.trees.named(name)) {
      tree.makeEager(from);
      const isCutOff = wanted === undefined && name !== ALL_TREES;
      if (isCutOff && this.#isProtectedParent(tree, from)) this.#onParentCutOff(tree, now, effects);
    }
    if (wanted !== undefined) this.#answer(wanted, from, now, effects);
    if (this.delayed === undefined) return;
    // Send the queued announcements now, because the peer's tree is broken and the peer may request
    // other payloads without waiting.
    this.announcements.sendTo(from, now, effects);
    this.delayed.sendTo(from, now, effects);
  }

  #answer(wanted: PublicationId, from: PeerId, now: Instant, effects: Effects): void {
    const answer = this.payloads.answerTo(wanted, now);
    if (answer === undefined) effects.drop("graftOfUnknown");
    else if (this.pacing === undefined) effects.sendLinked(from, answer);
    else if (!this.pacing.isOnItsWay(wanted, from, now))
      this.pacing.send(from, parcelOf(answer, this.trees.of(answer).name, now), now, effects);
  }

  // 4. Membership changes (algorithm 3). A new neighbour is in no lazy set, so it starts eager.

  /**
   * Forgets a neighbour. If the neighbour was a parent, the paper waits for announcements to repair
   * the tree. With `replaceParent`, the node instead grafts all lazy links of that tree, and
   * requests all missing payloads immediately.
   */
  #onNeighbourDown(peer: PeerId, now: Instant, effects: Effects): void {
    this.missing.forget(peer);
    this.announcements.forget(peer);
    this.delayed?.forget(peer);
    this.#forgetLink(peer);
    const orphaned = this.trees.forget(peer);
    if (!this.#config.replaceParent || orphaned.length === 0) return;
    for (const tree of orphaned) this.#reconnect(tree, NO_PEER, effects);
    this.brokenUntil = later(now, this.#config.graftAfterMs);
    this.missing.requestAllNow(now);
    this.#graftOverdue(now, effects);
  }

  /**
   * Handles a graft by which the parent reports that it has lost its path to the root. The graft is
   * ignored while the parent sends a backlog, which further eager links would only duplicate.
   */
  #onParentCutOff(tree: Tree, now: Instant, effects: Effects): void {
    const { parent } = tree;
    if (!this.#config.replaceParent || this.backlogs?.isArriving(parent, now, effects) === true)
      return;
    tree.parent = NO_PEER;
    this.#reconnect(tree, parent, effects);
  }

  /**
   * Makes all links of a tree without a parent eager. In a publisher's tree, the children get a
   * graft too and do the same, because the only links that leave the subtree may be far below this
   * node, as they are behind a link between zones.
   */
  #reconnect(tree: Tree, except: PeerId, effects: Effects): void {
    this.borrowing.onTreeBroken(tree.name);
    for (const peer of this.#protectsParent ? this.neighbours.members : [...tree.lazy]) {
      if (peer !== except) this.#graft(tree, peer, undefined, effects);
    }
  }

  // 5. Optimization (algorithm 4)

  /**
   * Replaces `parent` with an announcer whose path is at least `optimizeHops` shorter than `hops`.
   */
  #optimize(
    tree: Tree,
    hops: number,
    parent: PeerId,
    announcers: readonly Announcer[],
    effects: Effects,
  ): void {
    const { optimizeHops } = this.#config;
    if (optimizeHops === 0) return;
    const nearer = announcers.find((announcer) => hops - announcer.hops >= optimizeHops);
    if (nearer === undefined || nearer.peer === parent || !this.neighbours.has(nearer.peer)) return;
    this.#graft(tree, nearer.peer, undefined, effects);
    this.#prune(tree, parent, effects);
    if (tree.parent === parent) tree.parent = nearer.peer;
  }

  // Batches, which the paper does not have: consecutive payloads of one publisher in one message

  /**
   * Handles a batch as `#onGossip` handles one payload. The batch is forwarded whole if all its
   * publications are new.
   */
  #onBatch(batch: Batch, from: PeerId, now: Instant, effects: Effects): void {
    const { origin, epoch, number: first, payloads, tree: treeName, askAfterMs } = batch;
    const end = first + payloads.length;
    let known = 0;
    for (let i = first; i < end; i++) if (this.publisher.has(origin, epoch, i)) known++;
    if (known === payloads.length) {
      effects.drop("repeated");
      if (from !== NO_PEER) this.#onDuplicate(batch, from, now, effects);
      return;
    }
    if (known > 0 || this.publisher.see(batch, now) !== "new") {
      for (const gossip of singlesOf(batch)) this.#onGossip(gossip, from, now, effects);
      return;
    }
    const hops = Math.min(batch.hops, MAX_HOPS - 1);
    const isLate = this.#noteArrival(batch, now);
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
    const tree = this.#forward({ ...batch, hops: hops + 1 }, from, now, effects, isLate);
    const latest = { origin, epoch, number: end - 1, hops: batch.hops, tree: treeName };
    if (from !== NO_PEER) this.#onFirstCopy(tree, latest, from, announcers, now, effects);
  }

  /** The first piece of a duplicate already prunes its link, which saves the other pieces. */
  #onPiece(piece: Piece, from: PeerId, now: Instant, effects: Effects): void {
    const pieces = (this.pieces ??= new Pieces(this.#maxPayloadBytes));
    if (piece.offset === 0) {
      const tree = this.trees.of(piece);
      const { parent } = tree;
      const isComing =
        pieces.hasBegun(parent, piece) && this.backlogs?.isArriving(parent, now, effects) === true;
      const isKnown = this.publisher.has(piece.origin, piece.epoch, piece.number);
      if (isKnown || isComing) this.#onDuplicate(piece, from, now, effects);
      else this.#onFirstCopy(tree, piece, from, [], now, effects);
    }
    const gossip = pieces.add(from, piece);
    if (gossip !== undefined) this.#onGossip(gossip, from, now, effects);
  }

  #forgetLink(peer: PeerId): void {
    this.pacing?.forget(peer);
    this.backlogs?.forget(peer);
    this.pieces?.forget(peer);
  }

  #readsBatches(peer: PeerId): boolean {
    return this.#peers?.understands(peer, PLUMTREE_BATCHES) === true;
  }
}
