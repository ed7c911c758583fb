/**
 * The offers of one store that wait for copies, and which peers get them next.
 *
 *     offer ──▶ replicas ─── confirmed by enough ──▶ done
 *                  ├─ declined, or session down ─┐
 *                  └─ slow ──────────────────────┴─▶ as many other members again ──▶ … ──▶ all members
 *
 * Only the oldest offer goes on to other members. A replica that it finds gets the other offers too. No peer gets an offer twice, unless
 * its session has ended, or it has opened the store since.
 * @module
 */
import { later, NEVER } from "../kernel/index.ts";
import type { Instant, PeerId } from "../kernel/index.ts";
import type { InputContext } from "./input-context.ts";
import type { WantedCopies } from "./store.ts";

/** What has become of an offer at one peer. */
export type OfferState =
  | "waiting"
  | "confirmed"
  /** The peer does not have the change, or has ended. */
  | "declined"
  /** The peer has the change, but is about to end. */
  | "ending"
  /** The offer found no room, or was perhaps lost with its session. The peer can get it again after a pause. */
  | "postponed";

interface OpenOffer {
  readonly ticket: number;
  readonly copies: number;
  readonly at: Instant;
  readonly asked: Map<PeerId, OfferState>;
  /** Whether it has gone on to other members. */
  hasGoneOn: boolean;
}

/** What the offers need of their store and their node. */
export interface OfferedStore {
  /** Whether the store still waits for copies with this ticket. */
  awaits(ticket: number): boolean;
  /** All members that could hold the store, the likely ones first. */
  candidates(): Iterable<PeerId>;
  /** Sends what the store has of an offer now. Returns the peers for which there was room. */
  send(
    ticket: number,
    peers: readonly PeerId[],
    isOneOfMany: boolean,
    context: InputContext,
  ): PeerId[];
  /** These peers have not answered in the usual time. */
  silent(peers: readonly PeerId[], context: InputContext): void;
  /** An offer is confirmed by these peers. `tookMs` is `undefined` if it had to go on to other members. */
  placed(replicas: readonly PeerId[], tookMs: number | undefined): void;
  /** @see StoreOffering.unplaced */
  unplaced(ticket: number, ending: number, isAnswered: boolean, context: InputContext): void;
}

/** How fast offers go on to other members. */
export interface OfferPace {
  /** Ms after which peers count as slow. */
  timeoutMs(): number;
  /** Further peers for each peer that has got the offer. */
  readonly growth: number;
}

export interface SavedOpenOffers {
  readonly deadline: Instant;
  readonly offers: readonly (Omit<OpenOffer, "asked"> & {
    readonly asked: readonly (readonly [PeerId, OfferState])[];
  })[];
}

export class OpenOffers {
  deadline: Instant = NEVER;
  readonly #store: OfferedStore;
  readonly #pace: OfferPace;
  /** By ticket, the oldest first. */
  readonly #offers = new Map<number, OpenOffer>();

  constructor(store: OfferedStore, pace: OfferPace) {
    this.#store = store;
    this.#pace = pace;
  }

  /** An offer has gone to its first peers. */
  add(
    { ticket, copies }: WantedCopies,
    asked: Map<PeerId, OfferState>,
    context: InputContext,
  ): void {
    const { now } = context;
    this.#offers.set(ticket, { ticket, copies, at: now, asked, hasGoneOn: false });
    if (this.deadline === NEVER) this.deadline = later(now, this.#pace.timeoutMs());
    if (this.#offers.size === 1) this.#goOnIfShort(context);
  }

  /** A peer has answered. The store knows of a confirmation already. */
  answered(ticket: number, peer: PeerId, state: OfferState, context: InputContext): void {
    const offer = this.#offers.get(ticket);
    if (offer === undefined || offer.asked.get(peer) === "confirmed") return;
    offer.asked.set(peer, state);
    if (!this.#store.awaits(ticket)) {
      this.#offers.delete(ticket);
      const tookMs = offer.hasGoneOn ? undefined : context.now - offer.at;
      if (state === "confirmed") this.#store.placed(peersIn(offer, "confirmed"), tookMs);
    }
    if (state === "confirmed" && offer.hasGoneOn) this.appeared(peer, [], context);
    this.#goOnIfShort(context);
  }

  /** A peer may confirm now. It gets the offers that lack copies, if it has not got them, or if they are in one of the states `again`. */
  appeared(peer: PeerId, again: readonly OfferState[], context: InputContext): void {
    if (this.#offers.size === 0) return;
    const slowBefore = context.now - this.#pace.timeoutMs();
    for (const offer of this.#offers.values()) {
      const state = offer.asked.get(peer);
      if (state !== undefined && state !== "postponed" && !again.includes(state)) continue;
      if (!isShort(offer) && offer.at > slowBefore) continue;
      if (!this.#store.awaits(offer.ticket)) continue;
      this.#ask(offer, [peer], this.#offers.size > 1, context);
      if (offer.asked.get(peer) === "postponed") return;
    }
  }

  /** No answer of this peer will come. */
  lost(peer: PeerId, state: "declined" | "postponed", context: InputContext): void {
    for (const { asked } of this.#offers.values()) {
      const was = asked.get(peer);
      if (was === "waiting" || was === "postponed") asked.set(peer, state);
    }
    this.#goOnIfShort(context);
  }

  /** All replicas are known now. */
  settled(context: InputContext): void {
    this.#goOnIfShort(context);
  }

  /** The deadline has come. */
  expired(context: InputContext): void {
    for (const { ticket, asked } of this.#offers.values()) {
      if (!this.#store.awaits(ticket)) this.#offers.delete(ticket);
      for (const [peer, state] of asked) if (state === "postponed") asked.delete(peer);
    }
    const [oldest] = this.#offers.values();
    const timeoutMs = this.#pace.timeoutMs();
    this.deadline = oldest === undefined ? NEVER : later(oldest.at, timeoutMs);
    if (oldest === undefined || this.deadline > context.now) return;
    this.deadline = later(context.now, timeoutMs);
    this.#store.silent(peersIn(oldest, "waiting"), context);
    // The oldest one may want more copies than there are members. It must not hold up the others.
    for (const offer of this.#offers.values()) {
      if (!this.#store.awaits(offer.ticket)) continue;
      if (context.now - offer.at < timeoutMs || this.#goOn(offer, context)) break;
    }
  }

  save(): SavedOpenOffers {
    const offers = Array.from(this.#offers.values(), (one) => ({ ...one, asked: [...one.asked] }));
    return { deadline: this.deadline, offers };
  }

  restore({ deadline, offers }: SavedOpenOffers): void {
    this.deadline = deadline;
    for (const one of offers) this.#offers.set(one.ticket, { ...one, asked: new Map(one.asked) });
  }

  #goOnIfShort(context: InputContext): void {
    for (const offer of this.#offers.values()) {
      if (this.#store.awaits(offer.ticket) && isShort(offer)) this.#goOn(offer, context);
      if (this.#store.awaits(offer.ticket)) return;
      this.#offers.delete(offer.ticket);
    }
  }

  /** Sends an offer to further members. Returns whether there were any. */
  #goOn(offer: OpenOffer, context: InputContext): boolean {
    const { ticket, copies, asked } = offer;
    const count = Math.max(copies, this.#pace.growth * Math.max(1, asked.size));
    const next = new Set<PeerId>();
    for (const peer of this.#store.candidates()) {
      if (!asked.has(peer)) next.add(peer);
      if (next.size >= count) break;
    }
    if (next.size > 0) {
      offer.hasGoneOn = true;
      this.#ask(offer, [...next], false, context);
      return true;
    }
    const states = new Set(asked.values());
    const isAnswered = !states.has("waiting") && !states.has("postponed");
    this.#store.unplaced(ticket, peersIn(offer, "ending").length, isAnswered, context);
    return false;
  }

  #ask(
    offer: OpenOffer,
    peers: readonly PeerId[],
    isOneOfMany: boolean,
    context: InputContext,
  ): void {
    for (const peer of peers) offer.asked.set(peer, "postponed");
    const sent = this.#store.send(offer.ticket, peers, isOneOfMany, context);
    for (const peer of sent) offer.asked.set(peer, "waiting");
  }
}

/** Whether an offer lacks copies even if all peers that have not answered confirm it. */
function isShort({ copies, asked }: OpenOffer): boolean {
  let hoped = 0;
  for (const state of asked.values()) if (state === "waiting" || state === "confirmed") hoped++;
  return hoped < copies;
}

function peersIn({ asked }: OpenOffer, wanted: OfferState): PeerId[] {
  const peers: PeerId[] = [];
  for (const [peer, state] of asked) if (state === wanted) peers.push(peer);
  return peers;
}
