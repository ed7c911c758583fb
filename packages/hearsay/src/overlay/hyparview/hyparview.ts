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
import { assertNever, earlier, later, NEVER, NO_PEER } from "../../kernel/index.ts";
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
} from "../../kernel/index.ts";
import { reportNeighbour } from "../events.ts";
import type { PeerEntry } from "../peer-entry.ts";
import { View } from "../view.ts";
import { HYPARVIEW, resolveHyParViewConfig } from "./config.ts";
import type { HyParViewConfig } from "./config.ts";
import type { HyParViewCommand } from "./events.ts";
import { JoinWalks } from "./join-walks.ts";
import { PendingRequests } from "../pending-requests.ts";
import type { SavedPendingRequests } from "../pending-requests.ts";
import { KeepAlive } from "./keep-alive.ts";
import type { SavedKeepAlive } from "./keep-alive.ts";
import { Shuffler } from "./shuffler.ts";
import type { SavedShuffler } from "./shuffler.ts";
import { HYPARVIEW_CHANNEL, HYPARVIEW_MESSAGES, PRIORITY } from "./wire.ts";
import type { HyParViewMessage } from "./wire.ts";

/** Options of `HyParView`. */
export interface HyParViewOptions {
  /** This node's name and address. */
  readonly self: PeerEntry;
  /** The table of peers, which all protocols of a node share. */
  readonly peers: Peers;
  /** Options that differ from the defaults. */
  readonly config?: Partial<HyParViewConfig>;
  /**
   * Live members, if membership runs beside it: they are asked when all spares are lost. @default
   * none
   */
  readonly sampler?: PeerSampler;
}

type Effects = TenantEffects<HyParViewMessage>;

const WIRE: TenantWire<HyParViewMessage> = {
  channel: HYPARVIEW_CHANNEL,
  messages: HYPARVIEW_MESSAGES,
};

interface SavedHyParView {
  readonly active: readonly PeerId[];
  readonly passive: readonly PeerId[];
  readonly requests: SavedPendingRequests;
  readonly shuffler: SavedShuffler;
  readonly keepAlive: SavedKeepAlive | undefined;
  readonly contacts: readonly PeerEntry[];
  readonly swapAt: Instant;
  readonly deadline: Instant;
}

export class HyParView implements Tenant<HyParViewMessage, HyParViewCommand> {
  readonly name: string = HYPARVIEW;
  readonly wire: TenantWire<HyParViewMessage> = WIRE;
  readonly #peers: Peers;
  readonly #config: HyParViewConfig;
  readonly #active: View;
  readonly #passive: View;
  readonly #requests: PendingRequests;
  readonly #shuffler: Shuffler;
  /** Only with `keepAliveMs`. */
  readonly #keepAlive: KeepAlive | undefined;
  readonly #joins: JoinWalks;
  #swapAt: Instant = NEVER;
  #deadline: Instant = NEVER;

  constructor(options: HyParViewOptions) {
    const { self, peers, sampler } = options;
    const config = resolveHyParViewConfig(options.config);
    this.#peers = peers;
    this.#config = config;
    this.#active = new View(config.activeSize, peers);
    this.#passive = new View(config.passiveSize, peers);
    this.#requests = new PendingRequests(config, peers);
    this.#shuffler = new Shuffler(config, self, peers, this.#active, this.#passive);
    this.#joins = new JoinWalks({
      self,
      peers,
      config,
      sampler,
      active: this.#active,
      requests: this.#requests,
      shuffler: this.#shuffler,
    });
    this.#keepAlive = config.keepAliveMs > 0 ? new KeepAlive(config.keepAliveMs) : undefined;
  }

  get deadline(): Instant {
    return this.#deadline;
  }

  /** The neighbours: peers with a link. */
  get active(): PeerSampler & { readonly members: readonly PeerId[] } {
    return this.#active;
  }

  /** The spares: peers that were alive when they were last mentioned. */
  get passive(): PeerSampler & { readonly members: readonly PeerId[] } {
    return this.#passive;
  }

  save(): SavedHyParView {
    return {
      active: this.#active.save(),
      passive: this.#passive.save(),
      requests: this.#requests.save(),
      shuffler: this.#shuffler.save(),
      keepAlive: this.#keepAlive?.save(),
      contacts: this.#joins.contacts,
      swapAt: this.#swapAt,
      deadline: this.#deadline,
    };
  }

  restore(saved: Saved): void {
    const { active, passive, requests, shuffler, keepAlive, ...own } = saved as SavedHyParView;
    this.#active.restore(active);
    this.#passive.restore(passive);
    this.#requests.restore(requests);
    this.#shuffler.restore(shuffler);
    if (keepAlive !== undefined) this.#keepAlive?.restore(keepAlive);
    this.#joins.setContacts(own.contacts);
    this.#swapAt = own.swapAt;
    this.#deadline = own.deadline;
  }

  handle(
    input: TenantInput<HyParViewMessage, HyParViewCommand>,
    now: Instant,
    rng: Rng,
    effects: Effects,
  ): void {
    switch (input.type) {
      case "message":
        if (input.peer === NO_PEER) return effects.drop("unknownPeer");
        this.#onMessage(input.message, input.peer, now, rng, effects);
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
        this.#onSignal(input.signal, now, rng, effects);
        break;
      case "command":
        this.#joins.setContacts(input.command.contacts);
        this.#joins.join(now, rng, effects);
        break;
      case "start":
        this.#shuffler.start(now, rng);
        this.#keepAlive?.start(now);
        if (this.#config.swapMs > 0) {
          this.#swapAt = later(now, 1 + rng.below(this.#config.swapMs));
        }
        break;
      default:
        // It uses neither exchanges nor gossip.
        return;
    }
    this.#deadline = earlier(
      earlier(this.#requests.deadline, this.#swapAt),
      earlier(this.#shuffler.deadline, this.#keepAlive?.deadline ?? NEVER),
    );
  }

  #onMessage(
    message: HyParViewMessage,
    peer: PeerId,
    now: Instant,
    rng: Rng,
    effects: Effects,
  ): void {
    this.#keepAlive?.heard(peer, now);
    switch (message.type) {
      case "neighbour":
        return this.#onNeighbour(message.priority, peer, rng, effects);
      case "accepted":
        if (this.#requests.end(peer)) this.#adopt(peer, now, rng, effects);
        return;
      case "refused":
        if (!this.#requests.end(peer)) return;
        effects.unlink(peer);
        this.#requests.backOff(peer);
        return this.#fill(now, rng, effects);
      case "disconnect":
        if (!this.#drop(peer, effects)) return;
        effects.unlink(peer);
        this.#shuffler.keep(peer, rng);
        return this.#fill(now, rng, effects);
      case "forwardJoin":
        return this.#joins.onForwardJoin(message, peer, now, rng, effects);
      case "shuffle":
        return this.#shuffler.onShuffle(message, peer, rng, effects);
      case "shuffleReply":
        this.#shuffler.onReply(message.entries, rng);
        return this.#fill(now, rng, effects);
      case "beat":
        return;
      default:
        assertNever(message);
    }
  }

  /** A peer asks for a link. */
  #onNeighbour(priority: number, peer: PeerId, rng: Rng, effects: Effects): void {
    const isNew = !this.#active.has(peer);
    if (isNew && priority === PRIORITY.low && this.#active.isFull) {
      return effects.sendLinked(peer, { type: "refused" });
    }
    this.#requests.end(peer);
    effects.link(peer);
    effects.sendLinked(peer, { type: "accepted" });
    if (isNew) this.#take(peer, rng, effects);
    if (priority === PRIORITY.join) this.#joins.startWalks(peer, effects);
  }

  #onTimeout(now: Instant, rng: Rng, effects: Effects): void {
    for (;;) {
      const late = this.#requests.takeLate(now);
      if (late === NO_PEER) break;
      effects.unlink(late);
      this.#passive.delete(late);
    }
    if (this.#keepAlive?.isDue(now) === true) {
      const silent = this.#keepAlive.beat(this.#active.members, now);
      for (const peer of this.#active.members) effects.sendLinked(peer, { type: "beat" });
      for (const peer of silent) {
        this.#drop(peer, effects);
        effects.unlink(peer);
      }
    }
    if (this.#shuffler.isDue(now)) {
      this.#requests.clearBackoffs();
      this.#shuffler.shuffle(now, rng, effects);
    }
    if (now >= this.#swapAt) this.#swap(now, rng, effects);
    this.#fill(now, rng, effects);
  }

  /** Replaces a neighbour by a spare. If the view is not full, `#fill` asks one anyway. */
  #swap(now: Instant, rng: Rng, effects: Effects): void {
    this.#swapAt = later(now, this.#config.swapMs);
    if (!this.#active.isFull) return;
    const spare = this.#requests.choose(this.#passive.members, rng);
    if (spare !== NO_PEER) this.#requests.request(spare, PRIORITY.high, now, effects);
  }

  /** The link for a pending request is up. */
  #onLinkUp(peer: PeerId, effects: Effects): void {
    const priority = this.#requests.linked(peer);
    if (priority !== undefined) effects.sendLinked(peer, { type: "neighbour", priority });
  }

  #onLinkDown(
    peer: PeerId,
    reason: StreamFailure | "closed",
    now: Instant,
    rng: Rng,
    effects: Effects,
  ): void {
    const asked = this.#requests.end(peer);
    if (!this.#drop(peer, effects) && !asked) return;
    if (reason === "closed") this.#shuffler.keep(peer, rng);
    else this.#passive.delete(peer);
    this.#fill(now, rng, effects);
  }

  #onSignal(signal: NodeSignal, now: Instant, rng: Rng, effects: Effects): void {
    switch (signal.type) {
      case "peerUp":
      case "channelsLearnt":
        if (!this.#peers.understands(signal.peer, HYPARVIEW_CHANNEL)) return;
        if (!this.#passive.isFull) this.#shuffler.keep(signal.peer, rng);
        return this.#fill(now, rng, effects);
      case "peerDown":
        this.#passive.delete(signal.peer);
        if (this.#requests.end(signal.peer) || this.#drop(signal.peer, effects)) {
          effects.unlink(signal.peer);
          this.#fill(now, rng, effects);
        }
        return;
      default:
    }
  }

  /** Asks spares, one at a time, while there is a place for one. */
  #fill(now: Instant, rng: Rng, effects: Effects): void {
    if (this.#active.isFull || this.#requests.isWaiting) return;
    const spare = this.#requests.choose(this.#passive.members, rng);
    if (spare === NO_PEER) {
      if (this.#active.size === 0) this.#joins.join(now, rng, effects);
      return;
    }
    const priority = this.#active.size === 0 ? PRIORITY.high : PRIORITY.low;
    this.#requests.request(spare, priority, now, effects);
  }

  /** A peer that we have asked is a neighbour now. */
  #adopt(peer: PeerId, now: Instant, rng: Rng, effects: Effects): void {
    if (!this.#active.has(peer)) this.#take(peer, rng, effects);
    this.#fill(now, rng, effects);
  }

  /** Puts a peer with a link into the active view; if it is full, another one leaves. */
  #take(peer: PeerId, rng: Rng, effects: Effects): void {
    if (this.#active.isFull) {
      const dropped = this.#active.pick(NO_PEER, rng);
      effects.sendLinked(dropped, { type: "disconnect" });
      this.#drop(dropped, effects);
      this.#shuffler.keep(dropped, rng);
      effects.unlink(dropped);
    }
    this.#active.add(peer);
    this.#passive.delete(peer);
    reportNeighbour("neighbourUp", HYPARVIEW, peer, this.#peers, effects);
  }

  /** Takes a peer out of the active view, if it is there. */
  #drop(peer: PeerId, effects: Effects): boolean {
    if (!this.#active.has(peer)) return false;
    reportNeighbour("neighbourDown", HYPARVIEW, peer, this.#peers, effects);
    this.#active.delete(peer);
    this.#keepAlive?.forget(peer);
    return true;
  }
}
