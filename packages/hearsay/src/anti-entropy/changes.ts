/**
 * The changes of all stores, on their way out and in.
 *
 *     news ──▶ merge ──▶ passed on, if it was new
 *     offer ─▶ the same ──▶ confirmed     this node has the change, and stays
 *                      └──▶ declined      it does not hold the store, refuses the change, or is about to end
 *
 * A node that opens a store compares it with the peers whose offers it has declined. They then send these again.
 * @module
 */
import { earlier, NEVER, NO_PEER } from "../kernel/index.ts";
import type { Instant, NodeSignal, PeerId, SessionInput } from "../kernel/index.ts";
import { ChangeSender } from "./change-sender.ts";
import type { ChangeSenderParts, SavedChangeSender } from "./change-sender.ts";
import type { HostedStores } from "./hosted-stores.ts";
import { guarded } from "./moment.ts";
import type { Moment } from "./moment.ts";
import { ChangePartners } from "./change-partners.ts";
import type { SavedChangePartners } from "./change-partners.ts";
import { StoreOffers } from "./store-offers.ts";
import type { SavedStoreOffers, StoreOffersParts } from "./store-offers.ts";
import type { AntiEntropyEvent, WantedCopies } from "./store.ts";
import { bytesOf } from "./wire.ts";
import type { Confirmed, Declined, News, Offer } from "./wire.ts";

export interface ChangesParts
  extends Omit<ChangeSenderParts, "partners">, Pick<StoreOffersParts, "turn" | "compare"> {
  /** The name of this node. */
  readonly name: string;
  readonly stores: HostedStores;
}

export interface SavedChanges {
  readonly deadline: Instant;
  readonly partners: SavedChangePartners;
  readonly sender: SavedChangeSender;
  readonly offers: readonly (readonly [store: string, offers: SavedStoreOffers])[];
  readonly declined: readonly (readonly [store: string, peer: PeerId])[];
}

/** Pairs of a store that is not open and a peer that has offered a change of it. Beyond it, the oldest is forgotten. */
const MAX_DECLINED = 64;

export class Changes {
  deadline: Instant = NEVER;
  readonly #parts: ChangesParts;
  readonly #partners: ChangePartners;
  readonly #sender: ChangeSender;
  /** Of the stores that can wait for copies. */
  readonly #offers = new Map<string, StoreOffers>();
  #declined: SavedChanges["declined"] = [];

  constructor(parts: ChangesParts) {
    this.#parts = parts;
    this.#partners = new ChangePartners(parts.name, parts.peers, parts.sampler);
    this.#sender = new ChangeSender({ ...parts, partners: this.#partners });
  }

  opened(store: string, moment: Moment): void {
    this.#addOffers(store);
    const { peers, compare } = this.#parts;
    for (const [name, peer] of this.#declined) {
      if (name === store && peers.has(peer)) compare(store, peer, moment);
    }
    this.#declined = this.#declined.filter(([name]) => name !== store);
  }

  closed(store: string): void {
    this.#offers.delete(store);
  }

  /** Sends a change of this node, to at least as many peers as it wants copies. Returns the number of peers. */
  start(
    store: string,
    delta: Uint8Array,
    wanted: WantedCopies | undefined,
    moment: Moment,
  ): number {
    const news: News = { type: "news", store, hops: this.#parts.config.newsHops, delta };
    return this.#start(news, wanted, false, moment);
  }

  /** The same for changes that come in quick succession. If every member gets them from here, none passes them on. */
  startBurst(
    store: string,
    delta: Uint8Array,
    wanted: WantedCopies | undefined,
    isOneOfMany: boolean,
    moment: Moment,
  ): void {
    const { config, sampler } = this.#parts;
    const hops = sampler.size <= config.newsFanout ? 0 : config.newsHops;
    this.#start({ type: "news", store, hops, delta }, wanted, isOneOfMany, moment);
  }

  /** Merges a change, and passes it on if it was new and has not come far enough. */
  onNews({ store, hops, delta }: News | Offer, from: PeerId, moment: Moment): void {
    const { stores, config, turn } = this.#parts;
    const row = stores.get(store);
    if (row === undefined) return this.unknown(store, moment);
    const gained = guarded(moment, () => row.store.merge(bytesOf(delta), turn(store, moment)));
    const left = Math.min(hops, config.newsHops) - 1;
    if (gained !== true || left < 0) return;
    const news: News = { type: "news", store, hops: left, delta };
    this.#sender.tell(news, this.#sender.fanout, from, false, moment);
  }

  /** Takes up a change as news, and returns the answer. */
  onOffer(offer: Offer, from: PeerId, moment: Moment): Confirmed | Declined {
    const { store, ticket, delta } = offer;
    this.onNews(offer, from, moment);
    const row = this.#parts.stores.get(store);
    if (row === undefined && from !== NO_PEER) this.#noteDeclined(store, from);
    const copies = row?.store.copies;
    const holder = guarded(moment, () => copies?.confirm(bytesOf(delta), moment.now));
    if (holder === undefined) return { type: "declined", store, ticket, isEnding: false };
    if (copies?.isEnding === true) return { type: "declined", store, ticket, isEnding: true };
    return { type: "confirmed", store, ticket, holder };
  }

  /** `way` is how the answer came. */
  onAnswer(
    answer: Confirmed | Declined,
    from: PeerId,
    way: "datagram" | "link" | "session",
    moment: Moment,
  ): void {
    const { store, ticket } = answer;
    const offers = this.#offers.get(store);
    if (way !== "datagram") this.#sender.answered(from, way === "session", moment.now);
    if (answer.type === "declined") {
      return offers?.answered(ticket, from, answer.isEnding ? "ending" : "declined", moment);
    }
    const { stores, turn } = this.#parts;
    stores.get(store)?.store.copies?.confirmed(ticket, answer.holder, turn(store, moment));
    offers?.answered(ticket, from, "confirmed", moment);
  }

  /** A peer begins a comparison of a store, or answers the first words of one. */
  onHolder(store: string, peer: PeerId, moment: Moment): void {
    this.#offers.get(store)?.heard(peer, moment);
  }

  /** A peer mentions a store that is not open here. */
  unknown(store: string, { effects }: Moment): void {
    effects.drop("unknownStore");
    effects.notify<AntiEntropyEvent>({ type: "storeUnknown", store });
  }

  onSignal(signal: NodeSignal, moment: Moment): void {
    const { type, peer } = signal;
    if (type !== "peerUp" && type !== "peerDown" && type !== "channelsLearnt") return;
    this.#partners.renew();
    if (type === "peerDown") {
      this.#sender.forget(peer);
      for (const offers of this.#offers.values()) offers.lost(peer, "declined", moment);
    } else if (this.deadline !== NEVER && this.#partners.order.includes(peer)) {
      for (const offers of this.#offers.values()) offers.appeared(peer, ["declined"], moment);
    }
  }

  onSession(input: SessionInput, moment: Moment): void {
    this.#sender.handleSession(input);
    const { peer } = input;
    if (input.type === "sessionFree") {
      for (const offers of this.#offers.values()) offers.appeared(peer, [], moment);
    } else if (input.type === "sessionDown") {
      const { reason } = input;
      const isGone = reason === "dead" || reason === "refused" || reason === "incapable";
      const state = isGone ? "declined" : "postponed";
      for (const offers of this.#offers.values()) offers.lost(peer, state, moment);
    }
  }

  /** A new round. No signal says that a member is suspect, or no longer is. */
  renew(): void {
    this.#partners.renew();
  }

  timeout(moment: Moment): void {
    if (moment.now < this.deadline) return;
    this.deadline = NEVER;
    for (const offers of this.#offers.values()) {
      offers.timeout(moment);
      this.deadline = earlier(this.deadline, offers.deadline);
    }
  }

  save(): SavedChanges {
    return {
      deadline: this.deadline,
      partners: this.#partners.save(),
      sender: this.#sender.save(),
      offers: Array.from(this.#offers, ([store, offers]) => [store, offers.save()]),
      declined: this.#declined,
    };
  }

  /** The stores are restored already. */
  restore({ deadline, partners, sender, offers, declined }: SavedChanges): void {
    this.deadline = deadline;
    this.#partners.restore(partners);
    this.#sender.restore(sender);
    for (const [store, saved] of offers) this.#addOffers(store)?.restore(saved);
    this.#declined = declined;
  }

  #start(
    news: News,
    wanted: WantedCopies | undefined,
    isOneOfMany: boolean,
    moment: Moment,
  ): number {
    const sender = this.#sender;
    if (wanted === undefined) return sender.tell(news, sender.fanout, NO_PEER, isOneOfMany, moment);
    const { store, hops, delta } = news;
    const offer: Offer = { type: "offer", store, hops, delta, ticket: wanted.ticket };
    const offers = this.#offers.get(store);
    if (offers?.awaits(wanted.ticket) !== true) {
      const count = Math.max(sender.fanout, wanted.copies);
      return sender.tell(offer, count, NO_PEER, isOneOfMany, moment);
    }
    const told = offers.start(offer, wanted, isOneOfMany, moment);
    this.deadline = earlier(this.deadline, offers.deadline);
    return told;
  }

  #addOffers(store: string): StoreOffers | undefined {
    const { stores, config, peers, turn, compare } = this.#parts;
    const offering = stores.get(store)?.store.copies?.offering;
    if (offering === undefined || this.#offers.has(store)) return undefined;
    const [partners, sender, hops] = [this.#partners, this.#sender, config.newsHops];
    const parts = { peers, partners, sender, hops, turn, compare };
    const offers = new StoreOffers(store, offering, parts);
    this.#offers.set(store, offers);
    return offers;
  }

  #noteDeclined(store: string, from: PeerId): void {
    if (this.#declined.some(([name, peer]) => name === store && peer === from)) return;
    this.#declined = [...this.#declined.slice(1 - MAX_DECLINED), [store, from]];
  }
}
