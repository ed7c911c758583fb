/**
 * HyParView: a small active view of links that are kept, a larger passive view of spares.
 *
 *     join        contact takes the newcomer, and sends it on a walk of 6 hops from each of its neighbours
 *     walk        3 hops to go: into the passive view · 0 to go: neighbour of the newcomer
 *     failure     a spare from the passive view is asked to take the place
 *                   high priority (no neighbour left: must be accepted) · low (only if there is a free place)
 *     shuffle     parts of both views go on a walk; the last node answers with as many from its passive view
 *
 * Both nodes of a link have each other in their active views. A node that drops a neighbour informs
 * it, and keeps it as a spare. If a broken link is reported at once, as with TCP, the overlay is
 * repaired before the next message. Other tenants learn of neighbours by the signals `neighbourUp`
 * and `neighbourDown`. With membership beside it, live members are spares, and an empty view fills
 * itself.
 * @see Leitão, Pereira, Rodrigues 2007, HyParView, sections 4.1 to 4.4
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
  NodeSignal,
  PeerId,
  Peers,
  PeerSampler,
  Rng,
  Saved,
  StreamFailure,
  Tenant,
  TenantEffects,
  TenantInput,
  TenantWire,
} from "../../core/kernel/index.ts";
import type { ContactMessage, ProbeReply } from "../overlay/probes.ts";
import { Contacts } from "../overlay/contacts.ts";
import type { Contact, RememberedPeer } from "../overlay/contacts.ts";
import { reportNeighbour } from "../overlay/events.ts";
import { entryOf } from "../overlay/peer-entry.ts";
import type { PeerEntry } from "../overlay/peer-entry.ts";
import { PendingRequests } from "../overlay/pending-requests.ts";
import type { WakeCommand } from "../random-links/index.ts";
import { Referrals } from "../overlay/probes.ts";
import { Speakers } from "../overlay/speakers.ts";
import { View } from "../overlay/view.ts";
import { HYPARVIEW, resolveHyParViewConfig } from "./config.ts";
import type { HyParViewConfig } from "./config.ts";
import { KeepAlive } from "./keep-alive.ts";
import { Shuffler } from "./shuffler.ts";
import { HYPARVIEW_CHANNEL, HYPARVIEW_MESSAGES, PRIORITY } from "./wire.ts";
import type { ForwardJoin, HyParViewMessage } from "./wire.ts";

/** Options of `HyParView`. */
export interface HyParViewOptions {
  /** This node's name and address. */
  readonly self: PeerEntry;
  /** The table of peers, which all protocols of a node share. */
  readonly peers: Peers;
  /** Options that differ from the defaults. */
  readonly config?: Partial<HyParViewConfig>;
  /**
   * Samples the live members, if the node also runs membership. They are contacted when the passive
   * view is empty.
   * @default none
   */
  readonly sampler?: PeerSampler;
  /** With `false`, it opens no link before a command or a peer's request. @default true */
  readonly awake?: boolean;
  /**
   * Milliseconds between probes of contacts and lost peers, which heal the overlay after a
   * partition. With 0, there are no such probes, as in the paper.
   * @default 5000; 0 with `sampler` and `swapMs`, because swaps with members heal the overlay
   */
  readonly rejoinMs?: number;
}

/** Joins the overlay through one of these contacts. They are tried again if all peers are lost. */
export type HyParViewCommand = { readonly type: "join"; readonly contacts: readonly Contact[] };

type Effects = TenantEffects<HyParViewMessage>;

const WIRE: TenantWire<HyParViewMessage> = {
  channel: HYPARVIEW_CHANNEL,
  messages: HYPARVIEW_MESSAGES,
};

/** The pause of a node without any peer after a failed connection, which can fail within microseconds. */
const REDIAL_MS = 100;

export class HyParView implements Tenant<HyParViewMessage, HyParViewCommand | WakeCommand> {
  readonly name: string = HYPARVIEW;
  readonly wire: TenantWire<HyParViewMessage> = wiring(WIRE);
  readonly #peers: Peers;
  readonly #config: HyParViewConfig;
  private readonly activeView: View;
  private readonly passiveView: View;
  private readonly requests: PendingRequests;
  private readonly shuffler: Shuffler;
  /** Only with `keepAliveMs`. */
  private readonly keepAlive: KeepAlive | undefined;
  readonly #self: PeerEntry;
  readonly #sampler: PeerSampler | undefined;
  private isAwake: boolean;
  private swapAt: Instant = NEVER;
  private redialAt: Instant = NEVER;
  private dueAt: Instant = NEVER;
  private readonly contacts: Contacts;
  private readonly referrals: Referrals;

  constructor(options: HyParViewOptions) {
    const { self, peers, sampler } = options;
    const config = resolveHyParViewConfig(options.config);
    this.#peers = peers;
    this.#config = config;
    this.#sampler = sampler;
    this.isAwake = options.awake ?? true;
    this.activeView = new View(config.activeSize, peers);
    this.passiveView = new View(config.passiveSize, peers);
    this.requests = new PendingRequests(config, peers);
    this.shuffler = new Shuffler(config, self, peers, this.activeView, this.passiveView);
    this.#self = self;
    const swapsWithMembers = sampler !== undefined && config.swapMs > 0;
    this.contacts = new Contacts(
      self,
      peers,
      options.rejoinMs ?? (swapsWithMembers ? 0 : undefined),
    );
    this.referrals = new Referrals(self);
    this.keepAlive = config.keepAliveMs > 0 ? new KeepAlive(config.keepAliveMs) : undefined;
  }

  get deadline(): Instant {
    return this.dueAt;
  }

  /** The neighbours: peers with a link. */
  get active(): PeerSampler & { readonly members: readonly PeerId[] } {
    return this.activeView;
  }

  /** The passive view: peers that were alive when they were last mentioned. */
  get passive(): PeerSampler & { readonly members: readonly PeerId[] } {
    return this.passiveView;
  }

  /** All known peers outside the active view. @internal */
  get remembered(): RememberedPeer[] {
    const passive = this.passiveView.members.map((peer) => entryOf(peer, this.#peers));
    return [...this.contacts.remembered, ...passive];
  }

  save(): Saved {
    return saveState(this);
  }

  restore(saved: Saved): void {
    restoreState(this, saved);
  }

  handle(
    input: TenantInput<HyParViewMessage, HyParViewCommand | WakeCommand>,
    now: Instant,
    rng: Rng,
    effects: Effects,
  ): void {
    switch (input.type) {
      case "message":
        if (input.message.type === "probe") {
          effects.sendTo(input.from, this.referrals.answer(input.message, now, rng), "alone");
        } else if (input.message.type === "probeReply") {
          this.#onProbeReply(input.message, now, rng, effects);
        } else {
          // A shuffle ends at a random node, which a node without membership rarely knows.
          const isAwaited = input.message.type === "shuffleReply" && this.shuffler.awaitsReply;
          if (input.peer === NO_PEER && !isAwaited) return effects.drop("unknownPeer");
          this.#wake(now, rng);
          this.#onMessage(input.message, input.peer, now, rng, effects);
        }
        break;
      case "timeout":
        if (now < this.deadline) return;
        this.#onTimeout(now, rng, effects);
        break;
      case "linkUp":
        this.#onLinkUp(input.peer, effects);
        break;
      case "linkDown":
        this.#onLinkDown(input.peer, input.reason, now, rng, effects);
        break;
      case "signal":
        if (this.isAwake) this.#onSignal(input.signal, now, rng, effects);
        break;
      case "command":
        if (input.command.type === "wake" && this.isAwake) return;
        this.#wake(now, rng);
        if (input.command.type === "wake") this.#fill(now, rng, effects);
        else {
          this.contacts.set(input.command.contacts, now, rng, effects);
          this.#join(now, rng, effects);
        }
        break;
      case "start":
        if (this.isAwake) this.#startTimers(now, rng);
        break;
      default:
        // It uses neither exchanges nor gossip.
        return;
    }
    this.dueAt = earlier(
      earlier(this.requests.deadline, earlier(this.swapAt, this.contacts.deadline)),
      earlier(this.shuffler.deadline, earlier(this.redialAt, this.keepAlive?.deadline ?? NEVER)),
    );
  }

  #startTimers(now: Instant, rng: Rng): void {
    const { swapMs } = this.#config;
    this.shuffler.start(now, rng);
    this.keepAlive?.start(now);
    if (swapMs > 0) this.swapAt = later(now, 1 + rng.below(swapMs));
  }

  /** The spares are a fresh sample, so that nodes which wake together do not all ask the same peers. */
  #wake(now: Instant, rng: Rng): void {
    if (this.isAwake) return;
    this.isAwake = true;
    this.#startTimers(now, rng);
    for (const peer of this.#members()?.sample(this.#config.passiveSize, NO_PEER, rng) ?? []) {
      this.shuffler.keep(peer, rng);
    }
  }

  #onMessage(
    message: Exclude<HyParViewMessage, ContactMessage>,
    peer: PeerId,
    now: Instant,
    rng: Rng,
    effects: Effects,
  ): void {
    this.keepAlive?.heard(peer, now);
    switch (message.type) {
      case "neighbour":
        return this.#onNeighbour(message.priority, peer, rng, effects);
      case "accepted":
        if (this.requests.end(peer)) this.#adopt(peer, now, rng, effects);
        return;
      case "refused":
        if (!this.requests.end(peer)) return;
        effects.unlink(peer);
        this.requests.backOff(peer);
        return this.#fill(now, rng, effects);
      case "disconnect":
        if (!this.#drop(peer, effects)) return;
        effects.unlink(peer);
        this.shuffler.keep(peer, rng);
        return this.#fill(now, rng, effects);
      case "forwardJoin":
        return this.#onForwardJoin(message, peer, now, rng, effects);
      case "shuffle":
        return this.shuffler.onShuffle(message, peer, rng, effects);
      case "shuffleReply":
        this.shuffler.onReply(message.entries, rng);
        return this.#fill(now, rng, effects);
      case "beat":
        return;
      default:
        assertNever(message);
    }
  }

  #onProbeReply(reply: ProbeReply, now: Instant, rng: Rng, effects: Effects): void {
    const outcome = this.contacts.onReply(reply, effects);
    if (outcome === undefined) return;
    const { sender, referrals, isBusy } = reply;
    const isAlone = this.activeView.size === 0 && !this.requests.isWaiting;
    this.shuffler.keepEntries(referrals, rng);
    if (outcome === "found" || isAlone) {
      // A contact that accepted a crowd would drop each newcomer before its walks have ended.
      const entry = isBusy ? (referrals[0] ?? sender) : sender;
      this.#request(entry, isAlone ? PRIORITY.join : PRIORITY.high, now, effects);
    }
    this.#fill(now, rng, effects);
  }

  #request({ name, address }: PeerEntry, priority: number, now: Instant, effects: Effects): void {
    const peer = this.#peers.intern(name, address);
    if (!this.activeView.has(peer)) this.requests.request(peer, priority, now, effects);
    this.#peers.release(peer);
  }

  /** A peer asks for a link. */
  #onNeighbour(priority: number, peer: PeerId, rng: Rng, effects: Effects): void {
    const isNew = !this.activeView.has(peer);
    if (isNew && priority === PRIORITY.low && this.activeView.isFull) {
      return effects.sendLinked(peer, { type: "refused" });
    }
    this.requests.end(peer);
    effects.link(peer);
    effects.sendLinked(peer, { type: "accepted" });
    if (isNew) this.#take(peer, rng, effects);
    if (priority === PRIORITY.join) this.#startWalks(peer, effects);
  }

  #onTimeout(now: Instant, rng: Rng, effects: Effects): void {
    for (;;) {
      const late = this.requests.takeLate(now);
      if (late === NO_PEER) break;
      this.contacts.lose(entryOf(late, this.#peers), now, rng);
      effects.unlink(late);
      this.passiveView.delete(late);
    }
    if (this.keepAlive?.isDue(now) === true) {
      const silent = this.keepAlive.beat(this.activeView.members, now);
      for (const peer of this.activeView.members) effects.sendLinked(peer, { type: "beat" });
      for (const peer of silent) {
        this.contacts.lose(entryOf(peer, this.#peers), now, rng);
        this.#drop(peer, effects);
        effects.unlink(peer);
      }
    }
    if (this.shuffler.isDue(now)) {
      this.requests.clearBackoffs();
      this.shuffler.shuffle(now, rng, effects);
    }
    const { size, limit } = this.activeView;
    // A few nodes that are linked only to each other would be refused by all full views forever.
    if (this.contacts.onTimeout(size === 0, now, rng, effects) && size < limit - 1) {
      this.#insist(this.passiveView.pick(NO_PEER, rng), now, effects);
    }
    if (now >= this.redialAt) this.redialAt = NEVER;
    if (now >= this.swapAt) this.#swap(now, rng, effects);
    this.#fill(now, rng, effects);
  }

  /** Replaces a neighbour by a spare. If the view is not full, `#fill` asks one anyway. */
  #swap(now: Instant, rng: Rng, effects: Effects): void {
    this.swapAt = later(now, this.#config.swapMs);
    if (!this.activeView.isFull) return;
    // After a long partition, only membership knows the other side.
    const [member] = this.#members()?.sample(1, NO_PEER, rng) ?? [];
    this.#insist(member ?? this.requests.choose(this.passiveView.members, rng), now, effects);
  }

  /** Sends a request that cannot be refused. */
  #insist(peer: PeerId, now: Instant, effects: Effects): void {
    if (peer === NO_PEER || this.activeView.has(peer)) return;
    this.requests.request(peer, PRIORITY.high, now, effects);
  }

  #members(): PeerSampler | undefined {
    return this.#sampler && new Speakers(HYPARVIEW_CHANNEL, this.#peers, this.#sampler);
  }

  /** The link for a pending request is up. */
  #onLinkUp(peer: PeerId, effects: Effects): void {
    const priority = this.requests.linked(peer);
    if (priority !== undefined) effects.sendLinked(peer, { type: "neighbour", priority });
  }

  #onLinkDown(
    peer: PeerId,
    reason: StreamFailure | "closed",
    now: Instant,
    rng: Rng,
    effects: Effects,
  ): void {
    const asked = this.requests.end(peer);
    if (!this.#drop(peer, effects) && !asked) return;
    if (reason === "closed") this.shuffler.keep(peer, rng);
    else {
      this.contacts.lose(entryOf(peer, this.#peers), now, rng);
      this.passiveView.delete(peer);
    }
    const hasNoPeer = this.activeView.size === 0 && this.passiveView.size === 0;
    if (asked && hasNoPeer) this.redialAt = later(now, REDIAL_MS);
    else this.#fill(now, rng, effects);
  }

  #onSignal(signal: NodeSignal, now: Instant, rng: Rng, effects: Effects): void {
    switch (signal.type) {
      case "peerUp":
      case "channelsLearnt":
        if (!this.#peers.understands(signal.peer, HYPARVIEW_CHANNEL)) return;
        if (!this.passiveView.isFull) this.shuffler.keep(signal.peer, rng);
        return this.#fill(now, rng, effects);
      case "peerDown":
        this.passiveView.delete(signal.peer);
        if (this.requests.end(signal.peer) || this.#drop(signal.peer, effects)) {
          if (signal.reason === "failed")
            this.contacts.lose(entryOf(signal.peer, this.#peers), now, rng);
          effects.unlink(signal.peer);
          this.#fill(now, rng, effects);
        }
        return;
      default:
    }
  }

  /** Asks spares, one at a time, while there is a place for one. */
  #fill(now: Instant, rng: Rng, effects: Effects): void {
    if (this.activeView.isFull || this.requests.isWaiting) return;
    const spare = this.requests.choose(this.passiveView.members, rng);
    if (spare === NO_PEER) {
      if (this.activeView.size === 0) this.#join(now, rng, effects);
      return;
    }
    const priority = this.activeView.size === 0 ? PRIORITY.high : PRIORITY.low;
    this.requests.request(spare, priority, now, effects);
  }

  /** A peer that we have asked is a neighbour now. */
  #adopt(peer: PeerId, now: Instant, rng: Rng, effects: Effects): void {
    if (!this.activeView.has(peer)) this.#take(peer, rng, effects);
    this.#fill(now, rng, effects);
  }

  /** Puts a peer with a link into the active view; if it is full, another one leaves. */
  #take(peer: PeerId, rng: Rng, effects: Effects): void {
    if (this.activeView.isFull) {
      const dropped = this.activeView.pick(NO_PEER, rng);
      effects.sendLinked(dropped, { type: "disconnect" });
      this.#drop(dropped, effects);
      this.shuffler.keep(dropped, rng);
      effects.unlink(dropped);
    }
    this.activeView.add(peer);
    this.contacts.forgetLost(this.#peers.addressOf(peer));
    this.passiveView.delete(peer);
    reportNeighbour("neighbourUp", HYPARVIEW, peer, this.#peers, effects);
  }

  /** Takes a peer out of the active view, if it is there. */
  #drop(peer: PeerId, effects: Effects): boolean {
    if (!this.activeView.has(peer)) return false;
    reportNeighbour("neighbourDown", HYPARVIEW, peer, this.#peers, effects);
    this.activeView.delete(peer);
    this.keepAlive?.forget(peer);
    return true;
  }

  // A join (section 4.2): the newcomer asks a contact, which starts a random walk at each of its
  // neighbours. The last node of each walk becomes a neighbour of the newcomer.

  /** Asks a random contact for a link. Without contacts, asks a member of the cluster. */
  #join(now: Instant, rng: Rng, effects: Effects): void {
    const { requests } = this;
    const peers = this.#peers;
    if (requests.isWaiting) return;
    this.contacts.retrySoon(now);
    const others = this.contacts.named;
    if (others.length === 0) {
      const [member] = this.#sampler?.sample(1, NO_PEER, rng) ?? [];
      if (member === undefined || !peers.understands(member, HYPARVIEW_CHANNEL)) return;
      return requests.request(member, PRIORITY.high, now, effects);
    }
    this.#request(others[rng.below(others.length)] as PeerEntry, PRIORITY.join, now, effects);
  }

  /** This node is the contact of `peer`. */
  #startWalks(peer: PeerId, effects: Effects): void {
    const newcomer = entryOf(peer, this.#peers);
    for (const other of this.activeView.members) {
      if (other === peer) continue;
      effects.sendLinked(other, { type: "forwardJoin", newcomer, hops: this.#config.activeWalk });
    }
  }

  /** Ends a newcomer's walk here, or forwards it. */
  #onForwardJoin(
    { newcomer, hops }: ForwardJoin,
    from: PeerId,
    now: Instant,
    rng: Rng,
    effects: Effects,
  ): void {
    const { activeView: active, requests, shuffler } = this;
    const [peers, config] = [this.#peers, this.#config];
    if (newcomer.name === this.#self.name) return;
    const peer = peers.intern(newcomer.name, newcomer.address);
    const next = active.pick(from, rng);
    if (hops === 0 || next === NO_PEER || next === peer) {
      if (!active.has(peer)) requests.request(peer, PRIORITY.high, now, effects);
    } else {
      if (hops === config.passiveWalk) shuffler.keep(peer, rng);
      const left = Math.min(hops, config.activeWalk) - 1;
      effects.sendLinked(next, { type: "forwardJoin", newcomer, hops: left });
    }
    peers.release(peer);
  }
}
