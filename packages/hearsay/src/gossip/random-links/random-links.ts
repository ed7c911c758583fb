/**
 * An overlay of a few long-lived links to random members, for nodes that know all members.
 *
 *     target    A node asks uniformly chosen members until it has ceil(ln n) + c links.
 *     limit     A node with twice as many links refuses, and the requester asks another member.
 *     renewal   A node periodically replaces a link, so a poorly connected graph does not persist.
 *
 * The overlay provides the links of a broadcast tree in a cluster with full membership, and follows
 * the signals of the membership protocol. It stays idle until a command or a neighbour wakes it, so
 * a cluster without publishers has no links.
 *
 * Links are symmetric, and a node that closes a link informs its neighbour. Other protocols learn
 * of neighbours through `neighbourUp` and `neighbourDown`.
 * @see Kermarrec, Massoulié, Ganesh 2003, for ln n + c
 * @module
 */
import {
  checkParts,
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
  NodeSignal,
  PeerId,
  Peers,
  PeerSampler,
  Rng,
  Saved,
  Tenant,
  TenantEffects,
  TenantInput,
  TenantWire,
} from "../../core/kernel/index.ts";
import { reportNeighbour } from "../overlay/events.ts";
import { PendingRequests } from "../overlay/pending-requests.ts";
import { View } from "../overlay/view.ts";
import { RANDOM_LINKS, resolveRandomLinksConfig, wantedLinks } from "./config.ts";
import type { RandomLinksConfig } from "./config.ts";
import { RANDOM_LINKS_CHANNEL, RANDOM_LINKS_MESSAGES, WANT } from "./wire.ts";
import type { RandomLinksMessage } from "./wire.ts";
import type { WakeCommand } from "../overlay/on-demand.ts";

/** Options of `RandomLinks`. */
export interface RandomLinksOptions {
  /** The table of peers, which all protocols of a node share. */
  readonly peers: Peers;
  /** The live members to choose from. */
  readonly sampler: PeerSampler;
  /** Options that differ from the defaults. */
  readonly config?: Partial<RandomLinksConfig>;
  /**
   * Whether the node opens links as soon as it starts.
   * @default false: only after a `WakeCommand` or a peer's request
   */
  readonly awake?: boolean;
}

type Effects = TenantEffects<RandomLinksMessage>;

/**
 * A node accepts requests until it has this many times its target number of links. New nodes thus
 * find members with spare capacity, and no node becomes a hub.
 */
const ACCEPT_FACTOR = 2;
/** The number of members that are asked concurrently. See `#fill`. */
const PARALLEL_REQUESTS = 2;
/**
 * The maximum number of random links of a node: `ACCEPT_FACTOR` times the upper bound of
 * `maxWanted`. Beyond the limit, another link is closed.
 */
const MAX_RANDOM_LINKS = 128;
/**
 * The number of members that are sampled to find one that supports this channel and is not yet a
 * neighbour. The sample is large enough unless most members lack the channel.
 */
const SAMPLE_SIZE = 16;

export class RandomLinks implements Tenant<RandomLinksMessage, WakeCommand> {
  readonly name: string = RANDOM_LINKS;
  readonly wire: TenantWire<RandomLinksMessage> = wiring({
    channel: RANDOM_LINKS_CHANNEL,
    messages: RANDOM_LINKS_MESSAGES,
  });
  readonly #peers: Peers;
  readonly #sampler: PeerSampler;
  readonly #config: RandomLinksConfig;
  private readonly view: View;
  private readonly requests: PendingRequests;
  readonly #startsAwake: boolean;
  private awake = false;
  private retryAt: Instant = NEVER;
  private renewAt: Instant = NEVER;

  constructor(options: RandomLinksOptions) {
    const {
      peers,
      sampler,
      config,
      awake = false,
    } = checkParts(options, { config: true, awake: true });
    this.#peers = peers;
    this.#sampler = sampler;
    this.#config = resolveRandomLinksConfig(config);
    this.view = new View(MAX_RANDOM_LINKS, peers);
    this.requests = new PendingRequests(this.#config, peers);
    this.#startsAwake = awake;
  }

  get deadline(): Instant {
    return earlier(this.requests.deadline, earlier(this.retryAt, this.renewAt));
  }

  /** The peers to which this node has a link. */
  get neighbours(): PeerSampler & { readonly members: readonly PeerId[] } {
    return this.view;
  }

  /** The number of links that the node currently tries to keep. */
  get wanted(): number {
    return this.awake ? wantedLinks(this.#sampler.size, this.#config) : 0;
  }

  save(): Saved {
    return saveState(this);
  }

  restore(saved: Saved): void {
    restoreState(this, saved);
  }

  handle(
    input: TenantInput<RandomLinksMessage, WakeCommand>,
    now: Instant,
    rng: Rng,
    effects: Effects,
  ): void {
    switch (input.type) {
      case "message":
        if (input.peer === NO_PEER) return effects.drop("unknownPeer");
        return this.#onMessage(input.message, input.peer, now, rng, effects);
      case "timeout":
        if (now >= this.deadline) this.#onTimeout(now, rng, effects);
        return;
      case "linkUp":
        return this.#onLinkUp(input.peer, effects);
      case "linkDown":
        return this.#lose(input.peer, now, rng, effects);
      case "signal":
        return this.#onSignal(input.signal, now, rng, effects);
      case "command":
        return this.#wake(now, rng, effects);
      case "start":
        if (this.#startsAwake) this.#wake(now, rng, effects);
        return;
      default:
        // This protocol uses no streams and no piggybacked gossip.
        return;
    }
  }

  #onMessage(
    message: RandomLinksMessage,
    peer: PeerId,
    now: Instant,
    rng: Rng,
    effects: Effects,
  ): void {
    switch (message.type) {
      case "neighbour":
        this.#onNeighbourRequest(message.priority, peer, rng, effects);
        return this.#wake(now, rng, effects);
      case "accepted":
        // If two nodes ask each other concurrently, each receives the request before the answer, so
        // the peer can already be a neighbour.
        if (this.view.has(peer)) return;
        if (!this.requests.end(peer)) return effects.drop("unasked");
        this.#adopt(peer, rng, effects);
        return this.#fill(now, rng, effects);
      case "refused":
        if (!this.requests.end(peer)) return effects.drop("unasked");
        effects.unlink(peer);
        this.#backOff(peer, now);
        return this.#fill(now, rng, effects);
      case "disconnect":
        if (!this.#drop(peer, effects)) return;
        effects.unlink(peer);
        this.#backOff(peer, now);
        return this.#fill(now, rng, effects);
      default:
        assertNever(message);
    }
  }

  #onNeighbourRequest(priority: number, peer: PeerId, rng: Rng, effects: Effects): void {
    const isNew = !this.view.has(peer);
    if (isNew && this.view.size >= this.#capacity()) {
      if (priority === WANT.low) return effects.sendLinked(peer, { type: "refused" });
      // Close another link instead of refusing, because the requester has no link at all. This is
      // common at a seed, which new nodes ask first.
      this.#giveUpOne(rng, effects);
    }
    this.requests.end(peer);
    effects.link(peer);
    effects.sendLinked(peer, { type: "accepted" });
    if (isNew) this.#take(peer, rng, effects);
  }

  #onTimeout(now: Instant, rng: Rng, effects: Effects): void {
    for (;;) {
      const late = this.requests.takeLate(now);
      if (late === NO_PEER) break;
      effects.unlink(late);
      this.#backOff(late, now);
    }
    if (now >= this.retryAt) {
      this.retryAt = NEVER;
      this.requests.clearBackoffs();
    }
    if (now >= this.renewAt) {
      this.renewAt = later(now, this.#config.renewMs);
      this.requests.clearBackoffs();
      // The nodes that started first receive the most requests, so they gradually close their
      // surplus links.
      if (this.view.size > this.wanted) this.#giveUpOne(rng, effects);
      else this.#ask(1, now, rng, effects);
    }
    this.#fill(now, rng, effects);
  }

  #onLinkUp(peer: PeerId, effects: Effects): void {
    if (this.requests.linked(peer) === undefined) return;
    const priority = this.view.size === 0 ? WANT.high : WANT.low;
    effects.sendLinked(peer, { type: "neighbour", priority });
  }

  #onSignal(signal: NodeSignal, now: Instant, rng: Rng, effects: Effects): void {
    switch (signal.type) {
      case "peerUp":
      case "channelsLearnt":
        return this.#fill(now, rng, effects);
      case "peerDown":
        return this.#lose(signal.peer, now, rng, effects);
      default:
    }
  }

  #wake(now: Instant, rng: Rng, effects: Effects): void {
    if (this.awake) return;
    this.awake = true;
    if (this.#config.renewMs > 0) this.renewAt = later(now, 1 + rng.below(this.#config.renewMs));
    this.#fill(now, rng, effects);
  }

  /**
   * Requests the missing links a few at a time. A node that requested all links at once would also
   * receive as many requests, and end up with twice as many links.
   */
  #fill(now: Instant, rng: Rng, effects: Effects): void {
    const missing = this.wanted - this.view.size;
    const count = Math.min(missing, PARALLEL_REQUESTS) - this.requests.size;
    if (count > 0) return this.#ask(count, now, rng, effects);
    // Retry later, because a suspect member is not asked, and no signal reports the end of a
    // suspicion.
    const isAlone = this.view.size === 0 && this.requests.size === 0;
    if (this.awake && isAlone) this.#retryLater(now);
  }

  #ask(count: number, now: Instant, rng: Rng, effects: Effects): void {
    let left = count;
    for (const peer of this.#sampler.sample(Math.max(SAMPLE_SIZE, count), NO_PEER, rng)) {
      if (left === 0) return;
      if (!this.#peers.understands(peer, RANDOM_LINKS_CHANNEL)) continue;
      if (this.view.has(peer) || this.requests.has(peer)) continue;
      if (!this.requests.begin(peer, WANT.low, now)) return effects.drop("tooManyPetitions");
      effects.link(peer);
      left--;
    }
    if (left > 0) this.#retryLater(now);
  }

  /** Excludes a peer from requests until the next retry. */
  #backOff(peer: PeerId, now: Instant): void {
    this.requests.backOff(peer);
    this.#retryLater(now);
  }

  #retryLater(now: Instant): void {
    this.retryAt = earlier(this.retryAt, later(now, this.#config.retryMs));
  }

  /**
   * Adds a member that has accepted the request. If the node already has enough neighbours, it
   * drops another neighbour.
   */
  #adopt(peer: PeerId, rng: Rng, effects: Effects): void {
    if (this.view.size >= this.wanted) this.#giveUpOne(rng, effects);
    this.#take(peer, rng, effects);
  }

  #take(peer: PeerId, rng: Rng, effects: Effects): void {
    if (this.view.isFull) this.#giveUpOne(rng, effects);
    this.view.add(peer);
    reportNeighbour("neighbourUp", RANDOM_LINKS, peer, this.#peers, effects);
  }

  #giveUpOne(rng: Rng, effects: Effects): void {
    const peer = this.view.pick(NO_PEER, rng);
    effects.sendLinked(peer, { type: "disconnect" });
    this.#drop(peer, effects);
    effects.unlink(peer);
  }

  #lose(peer: PeerId, now: Instant, rng: Rng, effects: Effects): void {
    const asked = this.requests.end(peer);
    if (asked) this.#backOff(peer, now);
    if (!this.#drop(peer, effects) && !asked) return;
    effects.unlink(peer);
    this.#fill(now, rng, effects);
  }

  /** Removes a peer from the neighbours. Returns whether the peer was a neighbour. */
  #drop(peer: PeerId, effects: Effects): boolean {
    if (!this.view.has(peer)) return false;
    reportNeighbour("neighbourDown", RANDOM_LINKS, peer, this.#peers, effects);
    this.view.delete(peer);
    return true;
  }

  #capacity(): number {
    return Math.max(1, ACCEPT_FACTOR * wantedLinks(this.#sampler.size, this.#config));
  }
}
