/**
 * Finds peers that confirm the changes of one store: listed replicas, those of other zones first, then unlisted members. Of these, it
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
import type { ListedReplicas } from "./listed-replicas.ts";
import type { InputContext } from "./input-context.ts";
import { confirmingByContext } from "./peers-of-9fb040c.ts";
import { OpenOffers } from "./open-offers.ts";
import type { OfferedStore, OfferState, SavedOpenOffers } from "./open-offers.ts";
import type { ChangePartners } from "./change-partners.ts";
import type { StoreOffering, StoreTurn, WantedCopies } from "./store.ts";
import { bytesOf } from "./wire.ts";
import type { Offer } from "./messages.ts";

export interface StoreOffersParts {
  readonly peers: Peers;
  readonly replicas: ListedReplicas;
  /** All members that have stores. */
  readonly members: PeerSampler;
  readonly tree: ChangeTree;
  readonly partners: ChangePartners;
  readonly sender: ChangeSender;
  /** How often receivers pass on a change. */
  readonly hops: number;
  turn(store: string, context: InputContext): StoreTurn;
  /** Begins a comparison of a store with a peer. */
  compare(store: string, peer: PeerId, context: InputContext): void;
}

export interface SavedStoreOffers {
  readonly awaited: SavedOpenOffers;
  readonly last: SavedOpenOffers;
  readonly heard: readonly PeerId[];
  readonly found: readonly PeerId[];
  readonly averageMs: number;
  readonly hasAskedAgain: boolean;
}

/**
 * Replicas of 9fb040c or c5a98ea that are asked for copies before other such members. Beyond it,
 * the one silent for longest is forgotten. An offer needs few.
 */
const MAX_HEARD_REPLICAS = 16;
/**
 * Peers count as slow after so many times the usual time of a confirmation, within these bounds.
 * Asking a further peer too early only costs a message.
 */
const CONFIRM_TIMEOUT = { times: 4, minMs: 100, maxMs: 1000 } as const;
/** The latest confirmation counts one eighth in the moving average, as in TCP's smoothed round-trip time (RFC 6298). */
const AVERAGE_WEIGHT = 8;
/** Reaches 250 members within 150 ms. `stop` has 250 ms. */
const LAST_PACE = { timeoutMs: (): number => 50, growth: 3 } as const;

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
  #averageMs = 0;
  /** Whether the store was declared a second time. */
  #hasAskedAgain = false;

  constructor(name: string, offering: StoreOffering, parts: StoreOffersParts) {
    this.#name = name;
    this.#offering = offering;
    this.#parts = parts;
    const store = this.#asOffered();
    // A script may end before the directory has its first answers.
    const candidates = (): PeerId[] => {
      const { replicas, members } = parts;
      const others = replicas.isComplete ? [] : members.sample(members.size, NO_PEER, new Sfc32(0));
      return [...store.candidates(), ...others];
    };
    this.#awaited = new OpenOffers(store, { timeoutMs: () => this.#timeoutMs(), growth: 1 });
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
  start(offer: Offer, wanted: WantedCopies, isOneOfMany: boolean, context: InputContext): number {
    const { partners, sender, tree } = this.#parts;
    const asked = new Map<PeerId, OfferState>();
    const listed = tree.start(this.#name, bytesOf(offer.delta), wanted, context);
    let told = listed.size;
    for (const [peer, isAsked] of listed) {
      if (!isAsked) continue;
      asked.set(peer, "waiting");
      if (!isOneOfMany) sender.sendDatagramToo(offer, peer, context);
    }
    const first = partners.order.slice(0, Math.max(sender.fanout, wanted.copies));
    for (const peer of this.#found.concat(first)) {
      if (asked.has(peer)) continue;
      const isSent = sender.offer(offer, peer, isOneOfMany, context);
      asked.set(peer, isSent ? "waiting" : "postponed");
      if (isSent) told++;
    }
    (wanted.isLast === true ? this.#last : this.#awaited).add(wanted, asked, context);
    return told;
  }

  answered(ticket: number, peer: PeerId, state: OfferState, context: InputContext): void {
    if (state !== "confirmed") this.#forget(peer);
    this.#awaited.answered(ticket, peer, state, context);
    this.#last.answered(ticket, peer, state, context);
  }

  /** An unlisted member compares the store, so it holds it. It may not have held it when it got an offer. */
  heard(peer: PeerId, context: InputContext): void {
    this.#heard.delete(peer);
    this.#heard.add(peer);
    const [oldest = peer] = this.#heard;
    if (this.#heard.size > MAX_HEARD_REPLICAS) this.#heard.delete(oldest);
    const again: OfferState[] = ["declined", "ending"];
    if (!this.#parts.sender.alwaysAnswers(peer)) again.push("waiting");
    this.appeared(peer, again, context);
  }

  /** @see OpenOffers.appeared */
  appeared(peer: PeerId, again: readonly OfferState[], context: InputContext): void {
    this.#awaited.appeared(peer, again, context);
    this.#last.appeared(peer, again, context);
  }

  /** @see OpenOffers.lost */
  lost(peer: PeerId, state: "declined" | "postponed", context: InputContext): void {
    if (state === "declined") this.#forget(peer);
    this.#awaited.lost(peer, state, context);
    this.#last.lost(peer, state, context);
  }

  settled(context: InputContext): void {
    this.#awaited.settled(context);
    this.#last.settled(context);
  }

  timeout(context: InputContext): void {
    if (context.now >= this.#awaited.deadline) this.#awaited.expired(context);
    if (context.now >= this.#last.deadline) this.#last.expired(context);
  }

  save(): SavedStoreOffers {
    const [awaited, last] = [this.#awaited.save(), this.#last.save()];
    const [heard, found] = [[...this.#heard], this.#found];
    return {
      awaited,
      last,
      heard,
      found,
      averageMs: this.#averageMs,
      hasAskedAgain: this.#hasAskedAgain,
    };
  }

  restore({ awaited, last, heard, found, averageMs, hasAskedAgain }: SavedStoreOffers): void {
    this.#hasAskedAgain = hasAskedAgain;
    this.#awaited.restore(awaited);
    this.#last.restore(last);
    for (const peer of heard) this.#heard.add(peer);
    this.#found = found;
    this.#averageMs = averageMs;
  }

  #forget(peer: PeerId): void {
    this.#heard.delete(peer);
    if (this.#found.includes(peer)) this.#found = this.#found.filter((other) => other !== peer);
  }

  /** A replica of this zone must not take the place of one that is only far away. */
  #timeoutMs(): number {
    const { replicas } = this.#parts;
    const [first] = replicas.treeOf(this.#name).branches(EVERY_ZONE);
    const isNear = first === undefined || replicas.isNear(first.peer);
    const minMs = isNear ? CONFIRM_TIMEOUT.minMs : SILENT_WITHIN_MS;
    return Math.min(
      Math.max(minMs, CONFIRM_TIMEOUT.times * this.#averageMs),
      CONFIRM_TIMEOUT.maxMs,
    );
  }

  /**
   * Whether no further replica will be listed. A member with `holdAll` opens a store when it learns of it, so only the answer to a
   * second declaration names it.
   */
  #knowsAllReplicas(context: InputContext): boolean {
    const { replicas } = this.#parts;
    if (!replicas.isSettled(this.#name)) return false;
    if (this.#hasAskedAgain || !replicas.hasDirectory || replicas.of(this.#name).length > 0)
      return true;
    this.#hasAskedAgain = true;
    replicas.declare(this.#name, true, context);
    return false;
  }

  #asOffered(): OfferedStore {
    const [store, offering, parts] = [this.#name, this.#offering, this.#parts];
    const { peers, replicas, tree, partners, sender, hops } = parts;
    return {
      awaits: (ticket) => offering.awaits(ticket),
      candidates: () => {
        const heard = [...this.#heard].filter((peer) => peers.has(peer));
        return [...tree.candidates(store), ...heard.toReversed(), ...partners.order];
      },
      send: (ticket, to, isOneOfMany, context) => {
        const delta = offering.delta(ticket);
        const offer: Offer = { type: "offer", store, hops, delta, ticket };
        return to.filter((peer) => {
          if (!replicas.lists(peer)) return sender.offer(offer, peer, isOneOfMany, context);
          return sender.post({ type: "change", store, delta, reach: 0, ticket }, peer, context);
        });
      },
      silent: (waiting, context) => {
        const known = waiting.filter((peer) => peers.has(peer));
        for (const peer of known) if (replicas.lists(peer)) tree.markUnreliable(peer, context.now);
        for (const peer of confirmingByContext(known, peers, context.rng)) {
          parts.compare(store, peer, context);
        }
      },
      placed: (at, tookMs) => {
        this.#found = at.filter((peer) => peers.has(peer) && !replicas.lists(peer));
        if (tookMs !== undefined) this.#averageMs += (tookMs - this.#averageMs) / AVERAGE_WEIGHT;
      },
      unplaced: (ticket, ending, isAnswered, context) => {
        const isOver = isAnswered && this.#knowsAllReplicas(context);
        offering.unplaced(ticket, ending, isOver, parts.turn(store, context));
      },
    };
  }
}
