/**
 * The changes of all stores, on their way out and in.
 *
 *     change ──▶ passed on within its reach ──▶ merge          between listed replicas: `ChangeTree`, `ChangeWaves`
 *     news ────▶ merge ──▶ passed on, if it was new            with unlisted members: `ChangeSender`
 *
 *     either with a ticket ──▶ confirmed     this node has the change, and stays
 *                         └──▶ declined      it does not hold the store, refuses the change, or is about to end
 *
 * A node that opens a store compares it with the unlisted members whose offers it has declined. They then send these again.
 * @module
 */
import { earlier, NEVER, NO_PEER } from "../kernel/index.ts";
import type { Instant, NodeSignal, PeerId, SessionInput } from "../kernel/index.ts";
import { ChangeSender, isPeerGone } from "./change-sender.ts";
import type { ChangeSenderParts, SavedChangeSender } from "./change-sender.ts";
import { ChangeTree } from "./change-tree.ts";
import type { SavedChangeTree } from "./change-tree.ts";
import { ChangeWaves } from "./change-waves.ts";
import type { Reached, SavedChangeWaves } from "./change-waves.ts";
import { DeclinedOffers } from "./declined-offers.ts";
import type { SavedDeclinedOffers } from "./declined-offers.ts";
import type { HostedStores } from "./hosted-stores.ts";
import { guarded } from "./input-context.ts";
import type { InputContext } from "./input-context.ts";
import { ChangePartners } from "./change-partners.ts";
import type { SavedChangePartners } from "./change-partners.ts";
import { StoreOffers } from "./store-offers.ts";
import type { SavedStoreOffers, StoreOffersParts } from "./store-offers.ts";
import type { AntiEntropyEvent, WantedCopies } from "./store.ts";
import { bytesOf, NO_TICKET } from "./wire.ts";
import type {
  Change,
  ChangeEcho,
  ChangeWave,
  Confirmed,
  Declined,
  News,
  Offer,
} from "./messages.ts";

export interface ChangesParts
  extends
    Omit<ChangeSenderParts, "partners">,
    Pick<StoreOffersParts, "replicas" | "members" | "turn" | "compare"> {
  /** The name of this node. */
  readonly name: string;
  readonly stores: HostedStores;
  /** Whether this node and the other replicas of a store know each other. */
  knowsReplicas(store: string): boolean;
}

export interface SavedChanges {
  readonly deadline: Instant;
  readonly partners: SavedChangePartners;
  readonly sender: SavedChangeSender;
  readonly tree: SavedChangeTree;
  readonly waves: SavedChangeWaves;
  readonly offers: readonly (readonly [store: string, offers: SavedStoreOffers])[];
  readonly declined: SavedDeclinedOffers;
}

export class Changes {
  readonly #parts: ChangesParts;
  readonly #partners: ChangePartners;
  readonly #sender: ChangeSender;
  readonly #tree: ChangeTree;
  readonly #waves: ChangeWaves;
  /** Of the stores that can wait for copies. */
  readonly #offers = new Map<string, StoreOffers>();
  readonly #declined = new DeclinedOffers();
  #offersAt: Instant = NEVER;

  constructor(parts: ChangesParts) {
    this.#parts = parts;
    this.#partners = new ChangePartners(parts.name, parts.peers, parts.sampler);
    this.#sender = new ChangeSender({ ...parts, partners: this.#partners });
    this.#tree = new ChangeTree(parts.replicas, parts.stores, this.#sender);
    this.#waves = new ChangeWaves({
      ...parts,
      sender: this.#sender,
      unlisted: () => this.#partners.order,
      offeringOf: (store) => parts.stores.get(store)?.store.copies?.offering,
    });
  }

  get deadline(): Instant {
    return earlier(earlier(this.#offersAt, this.#tree.deadline), this.#waves.deadline);
  }

  opened(store: string, context: InputContext): void {
    this.#addOffers(store);
    const { peers, compare } = this.#parts;
    for (const peer of this.#declined.take(store)) {
      if (peers.has(peer)) compare(store, peer, context);
    }
  }

  closed(store: string): void {
    this.#offers.delete(store);
    this.#tree.closed(store);
    this.#waves.closed(store);
  }

  /** The replicas of some stores may be known now. */
  settled(context: InputContext): void {
    for (const store of this.#tree.early) {
      if (this.#parts.knowsReplicas(store)) this.#tree.resend(store, context);
    }
    if (this.#offersAt !== NEVER)
      for (const offers of this.#offers.values()) offers.settled(context);
    this.#waves.resume(context);
  }

  /** Sends a change of this node, to at least as many peers as it wants copies. Returns the number of peers. */
  start(
    store: string,
    delta: Uint8Array,
    wanted: WantedCopies | undefined,
    context: InputContext,
  ): number {
    const news: News = { type: "news", store, hops: this.#parts.config.newsHops, delta };
    return this.#start(news, wanted, false, context);
  }

  /** The same for changes that come in quick succession. If every member gets them from here, none passes them on. */
  startBurst(
    store: string,
    delta: Uint8Array,
    wanted: WantedCopies | undefined,
    isOneOfMany: boolean,
    context: InputContext,
  ): void {
    const { config, members } = this.#parts;
    const hops = members.size <= config.newsFanout ? 0 : config.newsHops;
    this.#start({ type: "news", store, hops, delta }, wanted, isOneOfMany, context);
  }

  /** Passes a change of a listed replica on, merges it, and answers if it has a ticket. */
  onChange(change: Change, from: PeerId, context: InputContext): void {
    const { store, delta, ticket } = change;
    this.#tree.relay(change, context);
    this.#mergeListed(store, delta, context);
    if (ticket === NO_TICKET) return;
    const answer = this.#answerTo(change, context);
    // The session names the sender.
    const isConfirmed = answer.type === "confirmed";
    context.effects.post(
      from,
      isConfirmed ? { type: "confirmed", store, ticket, holder: "" } : answer,
    );
  }

  onWave(wave: ChangeWave, from: PeerId, context: InputContext): void {
    const { store, delta } = wave;
    const take = (): Reached => {
      if (!this.#mergeListed(store, delta, context)) return { holders: 1, refusals: 0 };
      const answer = this.#answerTo({ store, delta, ticket: NO_TICKET }, context);
      return { holders: 1, refusals: Number(answer.type === "declined" && !answer.isEnding) };
    };
    this.#waves.onWave(wave, from, take, context);
  }

  onEcho(echo: ChangeEcho, from: PeerId, context: InputContext): void {
    this.#waves.onEcho(echo, from, context);
    this.#waves.resume(context);
  }

  /** Merges a change, and passes it on if it was new and has not come far enough. */
  onNews({ store, hops, delta }: News | Offer, from: PeerId, context: InputContext): void {
    const { stores, config, replicas, turn } = this.#parts;
    const row = stores.get(store);
    if (row === undefined) return this.unknown(store, context);
    const gained = guarded(context, () => row.store.merge(bytesOf(delta), turn(store, context)));
    // A listed replica sends the same along the tree.
    if (gained !== true || config.newsHops === 0 || replicas.lists(from)) return;
    if (config.newsFanout > 0) this.#tree.start(store, bytesOf(delta), undefined, context);
    if (hops === 0) return;
    const news: News = { type: "news", store, hops: Math.min(hops, config.newsHops) - 1, delta };
    this.#sender.gossip(news, this.#sender.fanout, from, false, context);
  }

  /** Takes up a change as news, and returns the answer. */
  onOffer(offer: Offer, from: PeerId, context: InputContext): Confirmed | Declined {
    const { store } = offer;
    this.onNews(offer, from, context);
    const isUnknown = this.#parts.stores.get(store) === undefined;
    if (isUnknown && from !== NO_PEER) this.#declined.add(store, from);
    return this.#answerTo(offer, context);
  }

  /** `way` is how the answer came. */
  onAnswer(
    answer: Confirmed | Declined,
    from: PeerId,
    way: "datagram" | "link" | "session",
    context: InputContext,
  ): void {
    const { store, ticket } = answer;
    const offers = this.#offers.get(store);
    if (way !== "datagram") this.#sender.answered(from, way === "session", context.now);
    const { peers, replicas, stores, turn } = this.#parts;
    const isListed = replicas.lists(from);
    if (!isListed) this.#waves.onUnlisted(store, from, ticket, context);
    if (answer.type === "declined") {
      if (isListed) this.#tree.markUnreliable(from, context.now);
      return offers?.answered(ticket, from, answer.isEnding ? "ending" : "declined", context);
    }
    const holder = answer.holder === "" ? peers.nameOf(from) : answer.holder;
    stores.get(store)?.store.copies?.confirmed(ticket, holder, turn(store, context));
    offers?.answered(ticket, from, "confirmed", context);
  }

  /** A peer has sent any message. */
  heard(peer: PeerId): void {
    this.#tree.forget(peer);
  }

  /** An unlisted member begins a comparison of a store, or answers the first message of one. */
  onUnlistedReplica(store: string, peer: PeerId, context: InputContext): void {
    this.#offers.get(store)?.heard(peer, context);
    this.#waves.onUnlisted(store, peer, undefined, context);
  }

  /** A member has opened or closed a store, or has come or gone with it. */
  onListedReplica(store: string, peer: PeerId, isOpen: boolean, context: InputContext): void {
    const offers = this.#offers.get(store);
    if (!isOpen) return offers?.lost(peer, "declined", context);
    this.#tree.forget(peer);
    offers?.appeared(peer, ["declined", "ending"], context);
  }

  /** A peer mentions a store that is not open here. */
  unknown(store: string, { effects }: InputContext): void {
    effects.drop("unknownStore");
    effects.notify<AntiEntropyEvent>({ type: "storeUnknown", store });
  }

  onSignal(signal: NodeSignal, context: InputContext): void {
    const { type, peer } = signal;
    if (type !== "peerUp" && type !== "peerDown" && type !== "channelsLearnt") return;
    this.#partners.renew();
    if (type === "peerDown") {
      this.#sender.forget(peer);
      this.#tree.forget(peer);
      this.#waves.onGone(peer, context);
      this.#waves.resume(context);
      for (const offers of this.#offers.values()) offers.lost(peer, "declined", context);
    } else if (this.#offersAt !== NEVER && this.#partners.order.includes(peer)) {
      for (const offers of this.#offers.values()) offers.appeared(peer, ["declined"], context);
    }
  }

  onSession(input: SessionInput, context: InputContext): void {
    this.#sender.handleSession(input);
    this.#tree.handleSession(input, context.now);
    this.#waves.onSession(input, context);
    this.#waves.resume(context);
    const { peer } = input;
    const { replicas } = this.#parts;
    if (input.type === "sessionFree") {
      for (const [store, offers] of this.#offers) {
        const mayHold = !replicas.lists(peer) || replicas.of(store).includes(peer);
        if (mayHold) offers.appeared(peer, [], context);
      }
    } else if (input.type === "sessionDown") {
      const state = isPeerGone(input.reason) ? "declined" : "postponed";
      for (const offers of this.#offers.values()) offers.lost(peer, state, context);
    }
  }

  /** A new round. No signal says that a member is suspect, or no longer is. */
  renew(): void {
    this.#partners.renew();
  }

  timeout(context: InputContext): void {
    if (context.now >= this.#tree.deadline) this.#tree.release(context);
    this.#waves.timeout(context);
    this.#waves.resume(context);
    if (context.now < this.#offersAt) return;
    this.#offersAt = NEVER;
    for (const offers of this.#offers.values()) {
      offers.timeout(context);
      this.#offersAt = earlier(this.#offersAt, offers.deadline);
    }
  }

  save(): SavedChanges {
    return {
      deadline: this.#offersAt,
      partners: this.#partners.save(),
      sender: this.#sender.save(),
      tree: this.#tree.save(),
      waves: this.#waves.save(),
      offers: Array.from(this.#offers, ([store, offers]) => [store, offers.save()]),
      declined: this.#declined.save(),
    };
  }

  /** The stores are restored already. */
  restore({ deadline, partners, sender, tree, waves, offers, declined }: SavedChanges): void {
    this.#offersAt = deadline;
    this.#tree.restore(tree);
    this.#waves.restore(waves);
    this.#partners.restore(partners);
    this.#sender.restore(sender);
    for (const [store, saved] of offers) this.#addOffers(store)?.restore(saved);
    this.#declined.restore(declined);
  }

  #start(
    news: News,
    wanted: WantedCopies | undefined,
    isOneOfMany: boolean,
    context: InputContext,
  ): number {
    const { store, hops } = news;
    const delta = bytesOf(news.delta);
    const { config, replicas, knowsReplicas } = this.#parts;
    const offers = this.#offers.get(store);
    if (wanted?.isForAll === true) {
      this.#waves.start(store, delta, wanted.ticket, context);
      if (wanted.copies === 0) return replicas.of(store).length;
    } else if (!knowsReplicas(store) && replicas.hasDirectory && config.newsFanout > 0) {
      this.#tree.keep(store, delta);
    }
    const sender = this.#sender;
    if (wanted === undefined) {
      if (config.newsFanout === 0) return 0;
      const { size } = this.#tree.start(store, delta, undefined, context);
      return size + sender.gossip(news, sender.fanout, NO_PEER, isOneOfMany, context);
    }
    const offer: Offer = { type: "offer", store, hops, delta, ticket: wanted.ticket };
    if (offers?.awaits(wanted.ticket) !== true) {
      const { size } = this.#tree.start(store, delta, wanted, context);
      const count = Math.max(sender.fanout, wanted.copies);
      return size + sender.gossip(offer, count, NO_PEER, isOneOfMany, context);
    }
    const told = offers.start(offer, wanted, isOneOfMany, context);
    this.#offersAt = earlier(this.#offersAt, offers.deadline);
    return told;
  }

  /** Returns whether the store is open here. Unlisted members get as much of the change as a rumor would bring them. */
  #mergeListed(store: string, delta: Uint8Array | undefined, context: InputContext): boolean {
    const { stores, config, sampler, members, replicas, turn } = this.#parts;
    const row = stores.get(store);
    if (row === undefined) {
      this.unknown(store, context);
      return false;
    }
    const gained = guarded(context, () => row.store.merge(bytesOf(delta), turn(store, context)));
    const fanout = Math.min(config.newsFanout, members.size);
    if (gained !== true || sampler.size === 0 || members.size <= fanout || config.newsHops === 0)
      return true;
    const drawn = members
      .sample(fanout, NO_PEER, context.rng)
      .filter((peer) => !replicas.lists(peer));
    const news: News = { type: "news", store, hops: config.newsHops - 1, delta };
    this.#sender.gossip(news, drawn.length, NO_PEER, false, context);
    return true;
  }

  #answerTo(
    { store, delta, ticket }: Pick<Offer, "store" | "delta" | "ticket">,
    context: InputContext,
  ): Confirmed | Declined {
    const copies = this.#parts.stores.get(store)?.store.copies;
    const holder = guarded(context, () => copies?.confirm(bytesOf(delta), context.now));
    if (holder === undefined) return { type: "declined", store, ticket, isEnding: false };
    if (copies?.isEnding === true) return { type: "declined", store, ticket, isEnding: true };
    return { type: "confirmed", store, ticket, holder };
  }

  #addOffers(store: string): StoreOffers | undefined {
    const { stores, config, peers, replicas, members, turn, compare } = this.#parts;
    const offering = stores.get(store)?.store.copies?.offering;
    if (offering === undefined || this.#offers.has(store)) return undefined;
    const [partners, sender, hops] = [this.#partners, this.#sender, config.newsHops];
    const parts = {
      peers,
      replicas,
      members,
      tree: this.#tree,
      partners,
      sender,
      hops,
      turn,
      compare,
    };
    const offers = new StoreOffers(store, offering, parts);
    this.#offers.set(store, offers);
    return offers;
  }
}
