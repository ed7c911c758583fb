/**
 * Sends changes to individual peers, and tracks which sessions are full or connected. In a machine
 * without a directory, it also spreads changes as rumors:
 *
 *     a change that fits in a packet ─────▶ datagrams, to peers chosen at random
 *     a change that is larger, is part
 *     of a burst, or waits for copies ────▶ sessions, to the partners of this node
 *
 * A node's _partners_ change only when the membership changes, so their connections are usually
 * open. The first partner is the next member on a ring of hashed names, so every member is the
 * partner of some node. Each node orders its other partners differently, so a change needs few
 * hops.
 * @module
 */
import { HASHER, LazyMap, LazySet, NO_PEER, Sfc32 } from "../../core/kernel/index.ts";
import type {
  Instant,
  PeerId,
  PeerSampler,
  SessionEnd,
  SessionInput,
} from "../../core/kernel/index.ts";
import type { InputContext } from "./input-context.ts";
import type { Change, News, Offer } from "./messages.ts";
import type { AntiEntropyParts } from "./parts.ts";
import { sizeOfMessage } from "./wire.ts";

/**
 * The connection to a peer is assumed to be open for this long after the peer's last answer. A
 * wrong guess costs one datagram, or one round trip.
 */
const CONNECTED_MS = 50_000;

/**
 * Returns whether a session has ended because the peer is gone, so that a new session would get no
 * answer either.
 */
export function isPeerGone(reason: SessionEnd): boolean {
  return reason === "dead" || reason === "refused";
}

export class ChangeSender {
  readonly #parts: AntiEntropyParts;
  /** The peers whose sessions are full. */
  private readonly full = new LazySet<PeerId>();
  /** The time at which each peer last answered in its session. */
  private readonly answeredAt = new LazyMap<PeerId, Instant>();
  private order: readonly PeerId[] = [];
  /** The number of members when `order` was computed; -1 if it is out of date. */
  private orderedAmong = -1;

  constructor(parts: AntiEntropyParts) {
    this.#parts = parts;
  }

  /** The number of unlisted members to which a change is pushed immediately. */
  get fanout(): number {
    const { config, unlisted, neighbours } = this.#parts;
    return neighbours === undefined ? config.newsFanout : unlisted.size;
  }

  /** All unlisted members that may have the store, starting with the partners of this node. */
  partnersOf(store: string): readonly PeerId[] {
    const { named, unlisted } = this.#parts;
    const replicas = named.of(store);
    if (replicas !== undefined) return this.#ordered(replicas);
    if (unlisted.size !== this.orderedAmong) {
      this.orderedAmong = unlisted.size;
      this.order = this.#ordered(unlisted);
    }
    return this.order;
  }

  #ordered(unlisted: PeerSampler): PeerId[] {
    const { name, peers } = this.#parts;
    const own = HASHER.begin(0).text(name).high;
    const rows = unlisted.sample(unlisted.size, NO_PEER, new Sfc32(0)).map((peer) => {
      const place = HASHER.begin(0).text(peers.nameOf(peer)).high;
      return { peer, distance: (place - own) >>> 0, rank: HASHER.begin(own).word(place).high };
    });
    const [next] = rows.toSorted((a, b) => a.distance - b.distance || a.peer - b.peer);
    if (next !== undefined) next.rank = -1;
    return rows.sort((a, b) => a.rank - b.rank || a.peer - b.peer).map(({ peer }) => peer);
  }

  /** Recomputes the partners on their next use, because the membership may have changed. */
  renewPartners(): void {
    this.orderedAmong = -1;
  }

  /**
   * Sends a change to unlisted members, without waiting for an answer. Returns the number of
   * members to which it was sent.
   */
  gossip(
    change: News | Offer,
    count: number,
    except: PeerId,
    isOneOfMany: boolean,
    context: InputContext,
  ): number {
    const { named, throttled, compare } = this.#parts;
    const unlisted = named.of(change.store) ?? this.#parts.unlisted;
    let notified = 0;
    if (count === 0 || unlisted.size === 0) return notified;
    if (!isOneOfMany && this.#fitsPacket(change)) {
      for (const peer of unlisted.sample(Math.min(count, unlisted.size), except, context.rng)) {
        if (throttled.send(change, peer, context.effects)) notified++;
      }
      return notified;
    }
    const partners = this.partnersOf(change.store);
    const chosen = partners.slice(0, count + 1).filter((peer) => peer !== except);
    for (const peer of chosen.slice(0, count)) {
      if (named.lacksSession(change.store, peer)) compare([change.store], peer, context);
      else if (this.post(change, peer, context)) notified++;
    }
    return notified;
  }

  /** Sends an offer in the peer's session. Returns false if the session is full. */
  offer(offer: Offer, peer: PeerId, isOneOfMany: boolean, context: InputContext): boolean {
    if (!this.post(offer, peer, context)) return false;
    if (!isOneOfMany) this.sendDatagramToo(offer, peer, context);
    return true;
  }

  /**
   * Also sends a small offer as a datagram if the peer is probably not connected, because opening a
   * connection takes two round trips.
   */
  sendDatagramToo(offer: Offer, peer: PeerId, { now, effects }: InputContext): void {
    const isConnected = now - (this.answeredAt.get(peer) ?? -Infinity) <= CONNECTED_MS;
    if (!isConnected && this.#fitsPacket(offer)) this.#parts.throttled.send(offer, peer, effects);
  }

  /** Sends a change in the peer's session. Returns false if the session is full. */
  post(change: News | Offer | Change, peer: PeerId, { effects }: InputContext): boolean {
    if (this.full.has(peer)) effects.drop("peerFull");
    else if (change.type !== "change") return this.#parts.throttled.post(change, peer, effects);
    // A `change` bypasses the throttle, because the session has its own limits, and a dropped
    // change would arrive one round late.
    else effects.post(peer, change);
    return !this.full.has(peer);
  }

  isFull(peer: PeerId): boolean {
    return this.full.has(peer);
  }

  answered(peer: PeerId, now: Instant): void {
    this.answeredAt.set(peer, now);
  }

  onSession({ type, peer }: SessionInput): void {
    if (type === "sessionFull") this.full.add(peer);
    if (type === "sessionFree" || type === "sessionDown") this.full.delete(peer);
    if (type === "sessionDown") this.forget(peer);
  }

  /**
   * Stops assuming that a peer is connected, because the peer may restart and then needs a new
   * connection.
   */
  forget(peer: PeerId): void {
    this.answeredAt.delete(peer);
  }

  #fitsPacket(change: News | Offer): boolean {
    return sizeOfMessage(change) <= this.#parts.config.packetBytes;
  }
}
