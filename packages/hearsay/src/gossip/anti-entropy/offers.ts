/**
 * Offers: changes whose writer waits until a number of replicas have confirmed them. This file
 * chooses the peers to ask: listed replicas, starting with those in other zones, or any member if
 * there is no directory.
 *
 *     offer ──▶ replicas ─── enough confirm ──▶ done
 *                  ├─ declined, or session down ─┐
 *                  └─ slow ──────────────────────┴─▶ double the members asked ──▶ … ──▶ all members
 *
 * Only the oldest offer of a store is sent to further peers in this way. A replica that confirms
 * that offer gets the other offers too. No peer gets an offer twice, unless its session has ended,
 * or it has opened the store in the meantime.
 * @module
 */
import { earlier, later, LazyMap, NEVER, RESPONSE_MS } from "../../core/kernel/index.ts";
import type { Instant, PeerId } from "../../core/kernel/index.ts";
import { EVERY_ZONE, SILENT_WITHIN_MS } from "../../core/multicast/index.ts";
import type { ChangeSender } from "./change-sender.ts";
import type { ChangeTree } from "./change-tree.ts";
import type { InputContext } from "./input-context.ts";
import type { Offer } from "./messages.ts";
import type { AntiEntropyParts } from "./parts.ts";
import type { StoreOffering, WantedCopies } from "./store.ts";
import { bytesOf } from "./wire.ts";

/** The state of an offer at one peer. */
type OfferState =
  | "waiting"
  | "confirmed"
  /** The peer does not have the change, or has shut down. */
  | "declined"
  /** The peer has the change, but is about to shut down. */
  | "ending"
  /**
   * The session was full, or the offer may have been lost with the session. The offer can be sent
   * to the peer again after a pause.
   */
  | "postponed";

interface OpenOffer {
  readonly ticket: number;
  readonly copies: number;
  readonly at: Instant;
  readonly asked: Map<PeerId, OfferState>;
  /** Whether the offer was sent to further peers after the initial peers. */
  hasWidened: boolean;
}

interface OfferQueue {
  readonly store: string;
  /** The offers by ticket, oldest first. */
  readonly offers: Map<number, OpenOffer>;
  deadline: Instant;
  /**
   * The unlisted members that have compared the store with this node, ordered from the least recent
   * to the most recent.
   */
  readonly observed: Set<PeerId>;
  /**
   * The unlisted members that were the first to confirm the latest offer. The next offer is sent to
   * them immediately.
   */
  found: readonly PeerId[];
  /** The moving average of the time that a confirmation takes. */
  averageMs: number;
}

/**
 * The maximum number of known replicas that a node without a directory asks for confirmations
 * before it asks other members. Beyond the limit, the replica that has been silent longest is
 * forgotten.
 */
const MAX_OBSERVED_REPLICAS = 16;
/**
 * A peer counts as slow after `times` the average confirmation time, clamped to these bounds.
 * Asking another peer too early costs only one message.
 */
const CONFIRM_TIMEOUT = { times: 4, minMs: 100, maxMs: RESPONSE_MS } as const;
/**
 * The latest confirmation has a weight of one eighth in the moving average, as in TCP's smoothed
 * round-trip time (RFC 6298).
 */
const AVERAGE_WEIGHT = 8;

export class Offers {
  deadline: Instant = NEVER;
  readonly #parts: AntiEntropyParts;
  readonly #sender: ChangeSender;
  readonly #tree: ChangeTree;
  /** The offer queue of each store whose writes can wait for copies. */
  private readonly stores = new LazyMap<string, OfferQueue>();

  constructor(parts: AntiEntropyParts, sender: ChangeSender, tree: ChangeTree) {
    this.#parts = parts;
    this.#sender = sender;
    this.#tree = tree;
  }

  opened(store: string): void {
    const offering = this.#parts.stores.get(store)?.store.copies?.offering;
    if (offering === undefined || this.stores.has(store)) return;
    const offers = new Map<number, OpenOffer>();
    this.stores.set(store, {
      store,
      offers,
      deadline: NEVER,
      observed: new Set(),
      found: [],
      averageMs: 0,
    });
  }

  closed(store: string): void {
    this.stores.delete(store);
  }

  /** Whether a mutation waits for the answers to an offer with this ticket. */
  awaits(store: string, ticket: number): boolean {
    return this.#parts.stores.get(store)?.store.copies?.offering?.awaits(ticket) === true;
  }

  /**
   * Sends a new offer whose confirmations the store waits for. Returns the number of peers to which
   * it was sent.
   */
  start(offer: Offer, wanted: WantedCopies, isOneOfMany: boolean, context: InputContext): number {
    const { store, ticket } = offer;
    const queue = this.stores.get(store) as OfferQueue;
    const sender = this.#sender;
    const asked = new Map<PeerId, OfferState>();
    const listed = this.#tree.start(store, bytesOf(offer.delta), wanted, context);
    let notified = listed.size;
    for (const [peer, isAsked] of listed) {
      if (!isAsked) continue;
      asked.set(peer, "waiting");
      if (!isOneOfMany) sender.sendDatagramToo(offer, peer, context);
    }
    const { copies } = wanted;
    for (const peer of queue.found.concat(
      sender.partnersOf(store).slice(0, Math.max(sender.fanout, copies)),
    )) {
      if (asked.has(peer)) continue;
      const isSent = sender.offer(offer, peer, isOneOfMany, context);
      asked.set(peer, isSent ? "waiting" : "postponed");
      if (isSent) notified++;
    }
    queue.offers.set(ticket, { ticket, copies, at: context.now, asked, hasWidened: false });
    if (queue.deadline === NEVER) queue.deadline = later(context.now, this.#timeoutMs(queue));
    if (queue.offers.size === 1) this.#widenIfShort(queue, context);
    this.deadline = earlier(this.deadline, queue.deadline);
    return notified;
  }

  /**
   * Handles a peer's answer. If the answer is a confirmation, the store has already been notified.
   */
  answered(
    store: string,
    ticket: number,
    peer: PeerId,
    state: OfferState,
    context: InputContext,
  ): void {
    const queue = this.stores.get(store);
    if (queue === undefined) return;
    const isConfirmed = state === "confirmed";
    if (!isConfirmed) forgetReplica(queue, peer);
    const offer = queue.offers.get(ticket);
    if (offer === undefined || offer.asked.get(peer) === "confirmed") return;
    offer.asked.set(peer, state);
    if (!this.awaits(store, ticket)) {
      queue.offers.delete(ticket);
      if (isConfirmed) this.#placed(queue, offer, context.now);
    }
    if (isConfirmed && offer.hasWidened) this.#offerTo(queue, peer, [], context);
    this.#widenIfShort(queue, context);
  }

  /**
   * Records that an unlisted member has compared the store. This shows that the member is a
   * replica, even if it has declined an earlier offer.
   */
  observed(store: string, peer: PeerId, context: InputContext): void {
    const observed = this.stores.get(store)?.observed;
    if (observed === undefined) return;
    observed.delete(peer);
    observed.add(peer);
    const [oldest = peer] = observed;
    if (observed.size > MAX_OBSERVED_REPLICAS) observed.delete(oldest);
    this.appeared(store, peer, ["declined", "ending"], context);
  }

  /**
   * Handles a peer that has become able to confirm. The peer is sent each offer that still lacks
   * copies, if it has not received that offer or if its state for that offer is in `again`.
   */
  appeared(store: string, peer: PeerId, again: readonly OfferState[], context: InputContext): void {
    const queue = this.stores.get(store);
    if (queue !== undefined) this.#offerTo(queue, peer, again, context);
  }

  /** Records that this peer will not answer. */
  lost(store: string, peer: PeerId, state: "declined" | "postponed", context: InputContext): void {
    const queue = this.stores.get(store);
    if (queue === undefined) return;
    if (state === "declined") forgetReplica(queue, peer);
    for (const { asked } of queue.offers.values()) {
      const was = asked.get(peer);
      if (was === "waiting" || was === "postponed") asked.set(peer, state);
    }
    this.#widenIfShort(queue, context);
  }

  /** Resumes the offers that have waited for the replicas of their store to be known. */
  settled(context: InputContext): void {
    if (this.deadline === NEVER) return;
    for (const queue of this.stores.values()) this.#widenIfShort(queue, context);
  }

  timeout(context: InputContext): void {
    if (context.now < this.deadline) return;
    this.deadline = NEVER;
    for (const queue of this.stores.values()) {
      if (context.now >= queue.deadline) this.#expire(queue, context);
      this.deadline = earlier(this.deadline, queue.deadline);
    }
  }

  #offeringOf(store: string): StoreOffering {
    return this.#parts.stores.find(store).store.copies?.offering as StoreOffering;
  }

  /**
   * Returns the time after which peers count as slow. The minimum is higher if there are other
   * zones, so that a replica in this zone does not replace a replica that is merely far away.
   */
  #timeoutMs({ store, averageMs }: OfferQueue): number {
    const { replicas } = this.#parts;
    const [first] = replicas.treeOf(store).branches(EVERY_ZONE);
    const isNear = first === undefined || replicas.isNear(first.peer);
    const minMs = isNear ? CONFIRM_TIMEOUT.minMs : SILENT_WITHIN_MS;
    return Math.min(Math.max(minMs, CONFIRM_TIMEOUT.times * averageMs), CONFIRM_TIMEOUT.maxMs);
  }

  #placed(own: OfferQueue, offer: OpenOffer, now: Instant): void {
    const { peers, replicas } = this.#parts;
    own.found = peersIn(offer, "confirmed").filter(
      (peer) => peers.has(peer) && !replicas.lists(peer),
    );
    if (!offer.hasWidened) own.averageMs += (now - offer.at - own.averageMs) / AVERAGE_WEIGHT;
  }

  #offerTo(
    queue: OfferQueue,
    peer: PeerId,
    again: readonly OfferState[],
    context: InputContext,
  ): void {
    const { store, offers } = queue;
    if (offers.size === 0) return;
    const slowBefore = context.now - this.#timeoutMs(queue);
    for (const offer of offers.values()) {
      const state = offer.asked.get(peer);
      if (state !== undefined && state !== "postponed" && !again.includes(state)) continue;
      if (!isShort(offer) && offer.at > slowBefore) continue;
      if (!this.awaits(store, offer.ticket)) continue;
      this.#ask(store, offer, [peer], offers.size > 1, context);
      if (offer.asked.get(peer) === "postponed") return;
    }
  }

  #expire(queue: OfferQueue, context: InputContext): void {
    const { store, offers } = queue;
    const { now } = context;
    for (const { ticket, asked } of offers.values()) {
      if (!this.awaits(store, ticket)) offers.delete(ticket);
      for (const [peer, state] of asked) if (state === "postponed") asked.delete(peer);
    }
    const [oldest] = offers.values();
    const timeoutMs = this.#timeoutMs(queue);
    queue.deadline = oldest === undefined ? NEVER : later(oldest.at, timeoutMs);
    if (oldest === undefined || queue.deadline > now) return;
    queue.deadline = later(now, timeoutMs);
    for (const peer of peersIn(oldest, "waiting")) {
      if (this.#parts.replicas.lists(peer)) this.#tree.markUnreliable(peer, now);
    }
    // Continue with the next offer if an offer has nobody left to ask. The oldest offer may need
    // more copies than there are members, and must not delay the other offers.
    for (const offer of offers.values()) {
      if (!this.awaits(store, offer.ticket)) continue;
      if (now - offer.at < timeoutMs || this.#widen(queue, offer, context)) break;
    }
  }

  #widenIfShort(queue: OfferQueue, context: InputContext): void {
    const { store, offers } = queue;
    for (const offer of offers.values()) {
      if (this.awaits(store, offer.ticket) && isShort(offer)) this.#widen(queue, offer, context);
      if (this.awaits(store, offer.ticket)) return;
      offers.delete(offer.ticket);
    }
  }

  /** Sends an offer to further members. Returns false if there was no member left to ask. */
  #widen(queue: OfferQueue, offer: OpenOffer, context: InputContext): boolean {
    const { store } = queue;
    const { ticket, copies, asked } = offer;
    const count = Math.max(copies, 1, asked.size);
    const next = [...this.#candidates(queue)].filter((peer) => !asked.has(peer)).slice(0, count);
    if (next.length > 0) {
      offer.hasWidened = true;
      this.#ask(store, offer, next, false, context);
      return true;
    }
    const states = new Set(asked.values());
    const isAnswered = !states.has("waiting") && !states.has("postponed");
    const isFinished = isAnswered && this.#parts.replicas.isSettled(store);
    const ending = peersIn(offer, "ending").length;
    this.#offeringOf(store).unplaced(ticket, ending, isFinished, this.#parts.turn(store, context));
    return false;
  }

  /** Returns all members that could have the store, starting with the most likely. */
  #candidates({ store, observed }: OfferQueue): Set<PeerId> {
    const { peers } = this.#parts;
    return new Set([
      ...this.#tree.candidates(store),
      ...[...observed].filter((peer) => peers.has(peer)).reverse(),
      ...this.#sender.partnersOf(store),
    ]);
  }

  /** Sends peers the current state of the offered change. */
  #ask(
    store: string,
    { ticket, asked }: OpenOffer,
    peers: readonly PeerId[],
    isOneOfMany: boolean,
    context: InputContext,
  ): void {
    const { config, replicas } = this.#parts;
    const delta = this.#offeringOf(store).delta(ticket);
    const offer: Offer = { type: "offer", store, hops: config.newsHops, delta, ticket };
    for (const peer of peers) {
      const isSent = replicas.lists(peer)
        ? this.#sender.post({ type: "change", store, delta, reach: 0, ticket }, peer, context)
        : this.#sender.offer(offer, peer, isOneOfMany, context);
      asked.set(peer, isSent ? "waiting" : "postponed");
    }
  }
}

function forgetReplica(own: OfferQueue, peer: PeerId): void {
  own.observed.delete(peer);
  if (own.found.includes(peer)) own.found = own.found.filter((other) => other !== peer);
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
