/**
 * Finds peers that confirm the changes of one store: listed holders, those of other zones first, then unlisted members. Of these, it
 * remembers which hold the store.
 *
 * Changes that a program awaits go on to other members slowly. The last changes of a store that ends go on fast: there is little time,
 * and many members may have ended unnoticed.
 * @module
 */
import { earlier, NO_PEER, Sfc32 } from "../kernel/index.ts";
import type { Instant, PeerId, Peers, PeerSampler } from "../kernel/index.ts";
import { EVERY_ZONE, SILENT_WITHIN_MS } from "../multicast/index.ts";
import type { ChangeSender } from "./change-sender.ts";
import type { ChangeTree } from "./change-tree.ts";
import type { ListedHolders } from "./listed-holders.ts";
import type { Moment } from "./moment.ts";
import { confirmingByContext } from "./peers-of-9fb040c.ts";
import { OpenOffers } from "./open-offers.ts";
import type { OfferedStore, OfferState, SavedOpenOffers } from "./open-offers.ts";
import type { ChangePartners } from "./change-partners.ts";
import type { StoreOffering, StoreTurn, WantedCopies } from "./store.ts";
import { bytesOf } from "./wire.ts";
import type { Offer } from "./wire.ts";

export interface StoreOffersParts {
  readonly peers: Peers;
  readonly holders: ListedHolders;
  /** All members that have stores. */
  readonly members: PeerSampler;
  readonly tree: ChangeTree;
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
  readonly hasAskedAgain: boolean;
}

/** Holders of an older version that are asked for copies before other such members. Beyond it, the one silent for longest is forgotten. */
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
  /** Unlisted members that have compared the store with this node, the latest last. */
  readonly #heard = new Set<PeerId>();
  /** The unlisted members that were the first to confirm the latest offer. They get the next one at once. */
  #found: readonly PeerId[] = [];
  #usualMs = 0;
  /** Whether the store was declared a second time. */
  #hasAskedAgain = false;

  constructor(name: string, offering: StoreOffering, parts: StoreOffersParts) {
    this.#name = name;
    this.#offering = offering;
    this.#parts = parts;
    const store = this.#asOffered();
    // A script may end before the directory has its first answers.
    const candidates = (): PeerId[] => {
      const { holders, members } = parts;
      const others = holders.isComplete ? [] : members.sample(members.size, NO_PEER, new Sfc32(0));
      return [...store.candidates(), ...others];
    };
    this.#awaited = new OpenOffers(store, { patienceMs: () => this.#patienceMs(), growth: 1 });
    this.#last = new OpenOffers({ ...store, candidates }, LAST_PACE);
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
    const { partners, sender, tree } = this.#parts;
    const asked = new Map<PeerId, OfferState>();
    const listed = tree.start(this.#name, bytesOf(offer.delta), wanted, moment);
    let told = listed.size;
    for (const [peer, isAsked] of listed) {
      if (!isAsked) continue;
      asked.set(peer, "waiting");
      if (!isOneOfMany) sender.hasten(offer, peer, moment);
    }
    const first = partners.order.slice(0, Math.max(sender.fanout, wanted.copies));
    for (const peer of this.#found.concat(first)) {
      if (asked.has(peer)) continue;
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

  /** An unlisted member compares the store, so it holds it. It may not have held it when it got an offer. */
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

  settled(moment: Moment): void {
    this.#awaited.settled(moment);
    this.#last.settled(moment);
  }

  timeout(moment: Moment): void {
    if (moment.now >= this.#awaited.deadline) this.#awaited.expired(moment);
    if (moment.now >= this.#last.deadline) this.#last.expired(moment);
  }

  save(): SavedStoreOffers {
    const [awaited, last] = [this.#awaited.save(), this.#last.save()];
    const [heard, found] = [[...this.#heard], this.#found];
    return {
      awaited,
      last,
      heard,
      found,
      usualMs: this.#usualMs,
      hasAskedAgain: this.#hasAskedAgain,
    };
  }

  restore({ awaited, last, heard, found, usualMs, hasAskedAgain }: SavedStoreOffers): void {
    this.#hasAskedAgain = hasAskedAgain;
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

  /** A holder of this zone must not take the place of one that is only far away. */
  #patienceMs(): number {
    const { holders } = this.#parts;
    const [first] = holders.treeOf(this.#name).branches(EVERY_ZONE);
    const isNear = first === undefined || holders.isNear(first.peer);
    const leastMs = isNear ? PATIENCE.leastMs : SILENT_WITHIN_MS;
    return Math.min(Math.max(leastMs, PATIENCE.times * this.#usualMs), PATIENCE.mostMs);
  }

  /**
   * Whether no further holder will be listed. A member with `holdAll` opens a store when it learns of it, so only the answer to a
   * second declaration names it.
   */
  #knowsAllHolders(moment: Moment): boolean {
    const { holders } = this.#parts;
    if (!holders.isSettled(this.#name)) return false;
    if (this.#hasAskedAgain || !holders.hasDirectory || holders.of(this.#name).length > 0)
      return true;
    this.#hasAskedAgain = true;
    holders.declare(this.#name, true, moment);
    return false;
  }

  #asOffered(): OfferedStore {
    const [store, offering, parts] = [this.#name, this.#offering, this.#parts];
    const { peers, holders, tree, partners, sender, hops } = parts;
    return {
      awaits: (ticket) => offering.awaits(ticket),
      candidates: () => {
        const heard = [...this.#heard].filter((peer) => peers.has(peer));
        return [...tree.candidates(store), ...heard.toReversed(), ...partners.order];
      },
      send: (ticket, to, isOneOfMany, moment) => {
        const delta = offering.delta(ticket);
        const offer: Offer = { type: "offer", store, hops, delta, ticket };
        return to.filter((peer) => {
          if (!holders.lists(peer)) return sender.offer(offer, peer, isOneOfMany, moment);
          return sender.post({ type: "change", store, delta, reach: 0, ticket }, peer, moment);
        });
      },
      silent: (waiting, moment) => {
        const known = waiting.filter((peer) => peers.has(peer));
        for (const peer of known) if (holders.lists(peer)) tree.doubt(peer, moment.now);
        for (const peer of confirmingByContext(known, peers, moment.rng)) {
          parts.compare(store, peer, moment);
        }
      },
      placed: (at, tookMs) => {
        this.#found = at.filter((peer) => peers.has(peer) && !holders.lists(peer));
        if (tookMs !== undefined) this.#usualMs += (tookMs - this.#usualMs) / USUAL_OF;
      },
      unplaced: (ticket, ending, isAnswered, moment) => {
        const isOver = isAnswered && this.#knowsAllHolders(moment);
        offering.unplaced(ticket, ending, isOver, parts.turn(store, moment));
      },
    };
  }
}
