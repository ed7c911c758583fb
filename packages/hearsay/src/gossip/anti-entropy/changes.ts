/**
 * Pushes changes to other replicas as soon as they are made, and merges received changes. This is
 * Demers's direct mail; anti-entropy rounds repair the changes that it loses. A _ticket_ is the id
 * of a change whose writer waits for a confirmation, and an _offer_ is a `news` message with a
 * ticket.
 *
 * Listed replicas send each other `change` messages (`ChangeTree`, `ChangeMulticasts`). Nodes
 * without a directory send `news` messages (`ChangeSender`). A message with a ticket is answered.
 *
 *     change ──▶ relayed within its reach ──▶ merged
 *     news ────▶ merged ──▶ relayed, if it was new
 *
 *     with a ticket ──▶ confirmed   this node has the change, and keeps running
 *                  └──▶ declined    this node lacks the store, refuses the change, or is closing
 *
 * A node that opens a store compares it with the members whose offers it has declined. These
 * members then send their offers again.
 * @module
 */
import { earlier, NEVER, NO_PEER } from "../../core/kernel/index.ts";
import type { Instant, NodeSignal, PeerId, SessionInput } from "../../core/kernel/index.ts";
import { ChangeSender, isPeerGone } from "./change-sender.ts";
import { ChangeTree } from "./change-tree.ts";
import { ChangeMulticasts } from "./change-multicasts.ts";
import { guarded, reportUnknown } from "./input-context.ts";
import type { InputContext } from "./input-context.ts";
import type { Change, ChangeMulticast, Confirmed, Declined, News, Offer } from "./messages.ts";
import { Offers } from "./offers.ts";
import type { AntiEntropyParts } from "./parts.ts";
import type { Searches } from "./searches.ts";
import type { WantedCopies } from "./store.ts";
import { bytesOf, NO_TICKET } from "./wire.ts";

/**
 * The maximum number of remembered offers for stores that are not open, one for each store and
 * peer. Beyond the limit, the oldest offer is forgotten, and its change waits for the next
 * anti-entropy round.
 */
const MAX_DECLINED = 64;

export class Changes {
  readonly multicasts: ChangeMulticasts;
  readonly #parts: AntiEntropyParts;
  readonly #searches: Searches;
  private readonly sender: ChangeSender;
  private readonly tree: ChangeTree;
  private readonly offers: Offers;
  /** The peers that have offered changes of stores that are not open on this node. */
  private declined: (readonly [store: string, peer: PeerId])[] = [];

  constructor(parts: AntiEntropyParts, searches: Searches) {
    this.#parts = parts;
    this.#searches = searches;
    this.sender = new ChangeSender(parts);
    this.tree = new ChangeTree(parts, this.sender);
    this.multicasts = new ChangeMulticasts(parts, this.sender, searches);
    this.offers = new Offers(parts, this.sender, this.tree);
  }

  get deadline(): Instant {
    return earlier(earlier(this.offers.deadline, this.tree.deadline), this.multicasts.deadline);
  }

  opened(store: string, context: InputContext): void {
    const { peers, compare } = this.#parts;
    this.offers.opened(store);
    for (const [name, peer] of this.declined) {
      if (name === store && peers.has(peer)) compare([store], peer, context);
    }
    this.declined = this.declined.filter(([name]) => name !== store);
  }

  closed(store: string): void {
    this.offers.closed(store);
    this.tree.early.delete(store);
    this.multicasts.closed(store);
  }

  /** Resumes the changes that have waited for the replicas of their store to be known. */
  settled(context: InputContext): void {
    for (const store of this.tree.early.keys()) this.sendEarly(store, context);
    this.offers.settled(context);
    this.multicasts.resume(context);
  }

  /**
   * Resends the changes that were made before the replicas were known. A closing store does not
   * wait until its snapshot has loaded, because that may be too late.
   */
  sendEarly(store: string, context: InputContext): void {
    const { replicas, stores } = this.#parts;
    const row = stores.get(store);
    const isUrgent =
      row?.store.copies?.isEnding === true &&
      row.comparison.succession?.isLoading() === true &&
      replicas.isSettled(store) &&
      replicas.of(store).length > 0;
    if (isUrgent || this.#searches.knowsReplicas(store)) this.tree.resend(store, context);
  }

  /**
   * Sends a local change to at least as many peers as it needs copies. Returns the number of peers.
   */
  start(
    store: string,
    delta: Uint8Array,
    hops: number,
    wanted: WantedCopies | undefined,
    isOneOfMany: boolean,
    context: InputContext,
  ): number {
    const { config, replicas, neighbours } = this.#parts;
    const { sender, tree, offers } = this;
    if (wanted?.isForAll === true) {
      this.multicasts.start(store, delta, wanted.ticket, context);
      if (wanted.copies === 0) return replicas.of(store).length;
    } else if (!this.#searches.knowsReplicas(store) && replicas.hasDirectory) {
      if (config.newsFanout > 0) tree.keep(store, delta);
    }
    if (wanted === undefined) {
      if (config.newsFanout === 0) return 0;
      const update: News = { type: "news", store, hops, delta };
      if (neighbours !== undefined) {
        return this.#postTo(neighbours.receivers(store, NO_PEER, true), update, context);
      }
      const { size } = tree.start(store, delta, undefined, context);
      return size + sender.gossip(update, sender.fanout, NO_PEER, isOneOfMany, context);
    }
    const offer: Offer = { type: "offer", store, hops, delta, ticket: wanted.ticket };
    if (offers.awaits(store, wanted.ticket))
      return offers.start(offer, wanted, isOneOfMany, context);
    const { size } = tree.start(store, delta, wanted, context);
    const count = Math.max(sender.fanout, wanted.copies);
    return size + sender.gossip(offer, count, NO_PEER, isOneOfMany, context);
  }

  /** Relays a change of a listed replica, merges it, and answers if it has a ticket. */
  onChange(change: Change, from: PeerId, context: InputContext): void {
    const { store, delta, ticket } = change;
    this.tree.relay(change, context);
    this.#merge(store, delta, context);
    if (ticket === NO_TICKET) return;
    const answer = this.#answerTo(change, context);
    // The replica's name is omitted, because the session identifies the sender.
    const isConfirmed = answer.type === "confirmed";
    context.effects.post(
      from,
      isConfirmed ? { type: "confirmed", store, ticket, replica: "" } : answer,
    );
  }

  onMulticast(multicast: ChangeMulticast, from: PeerId, context: InputContext): void {
    const { store, delta } = multicast;
    const isRefused = (): boolean => {
      this.#merge(store, delta, context);
      if (this.#parts.stores.get(store) === undefined) return false;
      const answer = this.#answerTo({ store, delta, ticket: NO_TICKET }, context, true);
      return answer.type === "declined" && !answer.isEnding;
    };
    this.multicasts.onMulticast(multicast, from, isRefused, context);
  }

  /**
   * Merges a change, and relays it if it was new and has hops left. With the option `neighbours`,
   * the protocol that chooses the neighbours decides where the change is relayed.
   */
  onUpdate({ store, hops, delta }: News | Offer, from: PeerId, context: InputContext): void {
    const { config, neighbours } = this.#parts;
    const isNew = this.#merge(store, delta, context);
    const hopsLeft = neighbours === undefined ? Math.min(hops, config.newsHops) - 1 : 0;
    const update: News = { type: "news", store, hops: hopsLeft, delta };
    if (neighbours !== undefined) {
      this.#postTo(neighbours.receivers(store, from, isNew), update, context);
    } else if (isNew && hopsLeft >= 0) {
      this.sender.gossip(update, this.sender.fanout, from, false, context);
    }
  }

  /** Posts a change to peers, and returns the number of peers to which it was sent. */
  #postTo(peers: readonly PeerId[], update: News, context: InputContext): number {
    let notified = 0;
    for (const peer of peers) if (this.sender.post(update, peer, context)) notified++;
    return notified;
  }

  /**
   * Handles an offer like a `news` message, and answers it. An offer in a datagram is never
   * declined, because it only duplicates the offer in the session.
   */
  onOffer(offer: Offer, from: PeerId, isPosted: boolean, context: InputContext): void {
    const { store } = offer;
    const { stores, throttled, neighbours } = this.#parts;
    this.onUpdate(offer, from, context);
    if (neighbours?.mayConfirm() === false) return;
    const isOpen = stores.get(store) !== undefined;
    if (!isOpen && !this.declined.some(([name, peer]) => name === store && peer === from)) {
      this.declined = [...this.declined.slice(1 - MAX_DECLINED), [store, from]];
    }
    const answer = this.#answerTo(offer, context);
    if (isPosted) context.effects.post(from, answer);
    else if (answer.type === "confirmed") throttled.send(answer, from, context.effects);
  }

  onAnswer(
    answer: Confirmed | Declined,
    from: PeerId,
    isPosted: boolean,
    context: InputContext,
  ): void {
    const { store, ticket } = answer;
    const { peers, replicas, stores, turn } = this.#parts;
    if (isPosted) this.sender.answered(from, context.now);
    const isListed = replicas.lists(from);
    if (!isListed) this.multicasts.onUnlisted(store, from, ticket, context);
    if (answer.type === "declined") {
      if (isListed) this.tree.markUnreliable(from, context.now);
      return this.offers.answered(
        store,
        ticket,
        from,
        answer.isEnding ? "ending" : "declined",
        context,
      );
    }
    const replica = answer.replica === "" ? peers.nameOf(from) : answer.replica;
    stores.get(store)?.store.copies?.confirmed(ticket, replica, turn(store, context));
    this.offers.answered(store, ticket, from, "confirmed", context);
  }

  /** Records that a message of any type was received from a peer. */
  onReceived(peer: PeerId): void {
    this.tree.forget(peer);
  }

  /**
   * Handles an unlisted member that has shown that it has a store, by starting a comparison or by
   * answering the first message of a comparison.
   */
  onUnlistedReplica(store: string, peer: PeerId, context: InputContext): void {
    this.offers.observed(store, peer, context);
    this.multicasts.onUnlisted(store, peer, undefined, context);
  }

  /**
   * Handles a member that has opened or closed a store, or that has joined or left while it had the
   * store open.
   */
  onListedReplica(store: string, peer: PeerId, isOpen: boolean, context: InputContext): void {
    if (!isOpen) return this.offers.lost(store, peer, "declined", context);
    this.tree.forget(peer);
    this.offers.appeared(store, peer, ["declined", "ending"], context);
  }

  onSignal({ type, peer }: NodeSignal, context: InputContext): void {
    if (type !== "peerUp" && type !== "peerDown" && type !== "channelsLearnt") return;
    this.onPeer(peer, type !== "peerDown", context);
  }

  /** Handles a member or neighbour that has become available or is gone. */
  onPeer(peer: PeerId, isUp: boolean, context: InputContext): void {
    const { stores } = this.#parts;
    this.sender.renewPartners();
    if (!isUp) {
      this.sender.forget(peer);
      this.tree.forget(peer);
      this.multicasts.onGone(peer, context);
      for (const store of stores.names) this.offers.lost(store, peer, "declined", context);
    } else if (this.offers.deadline !== NEVER) {
      for (const store of stores.names) {
        if (this.sender.partnersOf(store).includes(peer))
          this.offers.appeared(store, peer, ["declined"], context);
      }
    }
  }

  onSession(input: SessionInput, context: InputContext): void {
    this.sender.onSession(input);
    this.tree.onSession(input, context.now);
    this.multicasts.onSession(input, context);
    const { peer } = input;
    const { replicas, stores } = this.#parts;
    if (input.type === "sessionFree") {
      for (const store of stores.names) {
        const mayHold = this.#parts.named.has(store)
          ? this.sender.partnersOf(store).includes(peer)
          : !replicas.lists(peer) || replicas.of(store).includes(peer);
        if (mayHold) this.offers.appeared(store, peer, [], context);
      }
    } else if (input.type === "sessionDown") {
      const state = isPeerGone(input.reason) ? "declined" : "postponed";
      for (const store of stores.names) this.offers.lost(store, peer, state, context);
    }
  }

  /**
   * Refreshes the partners in each round, because no signal reports that a member has become
   * suspect or has recovered.
   */
  renew(): void {
    this.sender.renewPartners();
  }

  timeout(context: InputContext): void {
    if (context.now >= this.tree.deadline) this.tree.release(context);
    this.multicasts.timeout(context);
    this.offers.timeout(context);
  }

  /** Returns whether the delta contained anything new. */
  #merge(store: string, delta: Uint8Array | undefined, context: InputContext): boolean {
    const { stores, turn } = this.#parts;
    const row = stores.get(store);
    if (row === undefined) reportUnknown(store, context);
    return guarded(context, () => row?.store.merge(bytesOf(delta), turn(store, context))) === true;
  }

  #answerTo(
    { store, delta, ticket }: Pick<Offer, "store" | "delta" | "ticket">,
    context: InputContext,
    isForAll = false,
  ): Confirmed | Declined {
    const copies = this.#parts.stores.get(store)?.store.copies;
    const replica = guarded(context, () => copies?.confirm(bytesOf(delta), context.now, isForAll));
    if (replica === undefined) return { type: "declined", store, ticket, isEnding: false };
    if (copies?.isEnding === true) return { type: "declined", store, ticket, isEnding: true };
    return { type: "confirmed", store, ticket, replica: replica };
  }
}
