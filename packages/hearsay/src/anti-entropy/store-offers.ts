/**
 * Finds peers that confirm the changes of one store. It remembers which peers hold the store, and how fast they answer.
 *
 * Changes that a program awaits go on to other members slowly. The last changes of a store that ends go on fast: there is little time,
 * and many members may have ended unnoticed.
 * @module
 */
import { earlier } from "../kernel/index.ts";
import type { Instant, PeerId, Peers } from "../kernel/index.ts";
import type { ChangeSender } from "./change-sender.ts";
import type { Moment } from "./moment.ts";
import { confirmingByContext } from "./old-peers.ts";
import { OpenOffers } from "./open-offers.ts";
import type { OfferedStore, OfferState, SavedOpenOffers } from "./open-offers.ts";
import type { ChangePartners } from "./change-partners.ts";
import type { StoreOffering, StoreTurn, WantedCopies } from "./store.ts";
import type { Offer } from "./wire.ts";

export interface StoreOffersParts {
  readonly peers: Peers;
  readonly partners: ChangePartners;
  readonly sender: ChangeSender;
  /** How often receivers pass on a change. */
  readonly hops: number;
  turn(store: string, moment: Moment): StoreTurn;
  /** Begins a comparison of a store with a peer. */
  compare(store: string, peer: PeerId, moment: Moment): void;
}

export interface SavedStoreOffers {
  readonly awaited: SavedOpenOffers;
  readonly last: SavedOpenOffers;
  readonly heard: readonly PeerId[];
  readonly found: readonly PeerId[];
  readonly usualMs: number;
}

/** Holders of a store that are asked for copies before other members. Beyond it, the one silent for longest is forgotten. */
const MAX_HEARD_HOLDERS = 16;
/** Peers count as slow after so many times the usual time of a confirmation, within these bounds. */
const PATIENCE = { times: 4, leastMs: 100, mostMs: 1000 } as const;
/** Confirmations whose times count for the usual one, more or less. */
const USUAL_OF = 8;
/** Reaches 250 members within 150 ms. */
const LAST_PACE = { patienceMs: (): number => 50, growth: 3 } as const;

export class StoreOffers {
  readonly #name: string;
  readonly #offering: StoreOffering;
  readonly #parts: StoreOffersParts;
  readonly #awaited: OpenOffers;
  readonly #last: OpenOffers;
  /** Peers that have compared the store with this node, the latest last. */
  readonly #heard = new Set<PeerId>();
  /** The peers that were the first to confirm the latest offer. They get the next one at once. */
  #found: readonly PeerId[] = [];
  #usualMs = 0;

  constructor(name: string, offering: StoreOffering, parts: StoreOffersParts) {
    this.#name = name;
    this.#offering = offering;
    this.#parts = parts;
    const store = this.#asOffered();
    const { times, leastMs, mostMs } = PATIENCE;
    const patienceMs = (): number => Math.min(Math.max(leastMs, times * this.#usualMs), mostMs);
    this.#awaited = new OpenOffers(store, { patienceMs, growth: 1 });
    this.#last = new OpenOffers(store, LAST_PACE);
  }

  get deadline(): Instant {
    return earlier(this.#awaited.deadline, this.#last.deadline);
  }

  /** Whether a mutation waits for the answers to an offer with this ticket. */
  awaits(ticket: number): boolean {
    return this.#offering.awaits(ticket);
  }

  /** Sends a new offer. Returns the number of peers. */
  start(offer: Offer, wanted: WantedCopies, isOneOfMany: boolean, moment: Moment): number {
    const { partners, sender } = this.#parts;
    const asked = new Map<PeerId, OfferState>();
    let told = 0;
    const first = partners.order.slice(0, Math.max(sender.fanout, wanted.copies));
    const found = this.#found;
    // Answers that a write does not need would slow down a program that awaits one write after the other.
    const areFoundEnough =
      !isOneOfMany &&
      wanted.isLast !== true &&
      found.length >= wanted.copies &&
      found.every((peer) => sender.isConnected(peer, moment.now)) &&
      sender.fitsPacket(offer);
    for (const peer of found.concat(first)) {
      if (asked.has(peer)) continue;
      if (areFoundEnough && !found.includes(peer)) {
        if (sender.inform(offer, peer, moment)) told++;
        continue;
      }
      const isSent = sender.offer(offer, peer, isOneOfMany, moment);
      asked.set(peer, isSent ? "waiting" : "postponed");
      if (isSent) told++;
    }
    (wanted.isLast === true ? this.#last : this.#awaited).add(wanted, asked, moment);
    return told;
  }

  answered(ticket: number, peer: PeerId, state: OfferState, moment: Moment): void {
    if (state !== "confirmed") this.#forget(peer);
    this.#awaited.answered(ticket, peer, state, moment);
    this.#last.answered(ticket, peer, state, moment);
  }

  /** A peer compares the store, so it holds it. It may not have held it when it got an offer. */
  heard(peer: PeerId, moment: Moment): void {
    this.#heard.delete(peer);
    this.#heard.add(peer);
    const [oldest = peer] = this.#heard;
    if (this.#heard.size > MAX_HEARD_HOLDERS) this.#heard.delete(oldest);
    const again: OfferState[] = ["declined", "ending"];
    if (!this.#parts.sender.alwaysAnswers(peer)) again.push("waiting");
    this.appeared(peer, again, moment);
  }

  /** @see OpenOffers.appeared */
  appeared(peer: PeerId, again: readonly OfferState[], moment: Moment): void {
    this.#awaited.appeared(peer, again, moment);
    this.#last.appeared(peer, again, moment);
  }

  /** @see OpenOffers.lost */
  lost(peer: PeerId, state: "declined" | "postponed", moment: Moment): void {
    if (state === "declined") this.#forget(peer);
    this.#awaited.lost(peer, state, moment);
    this.#last.lost(peer, state, moment);
  }

  timeout(moment: Moment): void {
    if (moment.now >= this.#awaited.deadline) this.#awaited.expired(moment);
    if (moment.now >= this.#last.deadline) this.#last.expired(moment);
  }

  save(): SavedStoreOffers {
    const [awaited, last] = [this.#awaited.save(), this.#last.save()];
    return { awaited, last, heard: [...this.#heard], found: this.#found, usualMs: this.#usualMs };
  }

  restore({ awaited, last, heard, found, usualMs }: SavedStoreOffers): void {
    this.#awaited.restore(awaited);
    this.#last.restore(last);
    for (const peer of heard) this.#heard.add(peer);
    this.#found = found;
    this.#usualMs = usualMs;
  }

  #forget(peer: PeerId): void {
    this.#heard.delete(peer);
    if (this.#found.includes(peer)) this.#found = this.#found.filter((other) => other !== peer);
  }

  #asOffered(): OfferedStore {
    const [store, offering, parts] = [this.#name, this.#offering, this.#parts];
    const { peers, partners, sender, hops } = parts;
    return {
      awaits: (ticket) => offering.awaits(ticket),
      candidates: () => {
        const holders = [...this.#heard].filter((peer) => peers.has(peer));
        return [...holders.toReversed(), ...partners.order];
      },
      send: (ticket, to, isOneOfMany, moment) => {
        const offer: Offer = { type: "offer", store, hops, delta: offering.delta(ticket), ticket };
        return to.filter((peer) => sender.offer(offer, peer, isOneOfMany, moment));
      },
      silent: (waiting, moment) => {
        const known = waiting.filter((peer) => peers.has(peer));
        for (const peer of confirmingByContext(known, peers, moment.rng)) {
          parts.compare(store, peer, moment);
        }
      },
      placed: (holders, tookMs) => {
        this.#found = holders.filter((peer) => peers.has(peer));
        if (tookMs !== undefined) this.#usualMs += (tookMs - this.#usualMs) / USUAL_OF;
      },
      unplaced: (ticket, ending, isAnswered, moment) => {
        offering.unplaced(ticket, ending, isAnswered, parts.turn(store, moment));
      },
    };
  }
}
