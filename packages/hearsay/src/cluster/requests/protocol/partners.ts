/**
 * Tracks the peers with which this node exchanges requests, so that a leaving node can find out
 * when it has answered all their requests.
 *
 *     leaving node   leaving ──────────▶   each partner sends no further request,
 *                            ◀── released  and confirms when it has all its answers
 *
 * Gossip about the leave is not enough, because requests can still be in flight.
 *
 * A leaving node cannot wait for a caller that it does not know. A caller therefore holds its first
 * requests until the peer has replied to a greeting. The reply either proves that the peer will wait
 * for this node, or follows `leaving`, so that the requests are never sent.
 * @module
 */
import { NO_PEER } from "../../../core/kernel/index.ts";
import type { PeerId, SessionEffects } from "../../../core/kernel/index.ts";
import type { RequestsEvent } from "./events.ts";
import { GREETING, refusalOf } from "./wire.ts";
import type { RequestsMessage } from "./wire.ts";

export type Effects = SessionEffects<RequestsMessage>;

/** The peer id that stands for this node itself. */
export const SELF: PeerId = NO_PEER;

interface Partner {
  /** The numbers of pending requests to this peer (`asked`) and from it (`handled`). */
  asked: number;
  handled: number;
  /** Whether the send queue to this peer is full, so that new requests get `ERR_QUEUE_FULL`. */
  isFull: boolean;
  /**
   * `leaving` means that the peer has announced its leave, and `released` that this node has
   * confirmed the announcement.
   */
  departure: "none" | "leaving" | "released";
  /** Whether the peer has replied to this node's greeting. */
  isGreeted: boolean;
  /**
   * The attempts that wait for that reply, with the sizes of their values. The map exists only while
   * the greeting is in flight.
   */
  held: Map<number, number> | undefined;
  heldBytes: number;
}

export class Partners {
  /** A peer is a partner from the first greeting or request until its session ends. */
  private readonly partners = new Map<PeerId, Partner>();
  private hasLeft = false;
  /** The partners that have not released this node yet. It is set only while this node drains. */
  private awaited: Set<PeerId> | undefined;

  get(peer: PeerId): Readonly<Partner> | undefined {
    return this.partners.get(peer);
  }

  /** Counts a request that has begun or ended. */
  count(peer: PeerId, side: "asked" | "handled", change: 1 | -1, effects: Effects): void {
    const partner = change === 1 ? this.#partnerOf(peer, effects) : this.partners.get(peer);
    if (partner === undefined) return;
    if (side === "asked") partner.asked += change;
    else partner.handled += change;
    if (peer === SELF) return;
    if (partner.departure !== "none") return this.#release(peer, partner, effects);
    const open = partner.asked + partner.handled;
    if (open === (change === 1 ? 1 : 0)) effects.expect(peer, open > 0);
  }

  /**
   * Holds an attempt if the peer has not replied to a greeting yet. Returns false if the attempt may
   * be sent now.
   */
  hold(peer: PeerId, attempt: number, bytes: number, effects: Effects): boolean {
    const partner = this.#partnerOf(peer, effects);
    if (partner.isGreeted) return false;
    if (partner.held === undefined) effects.post(peer, GREETING);
    (partner.held ??= new Map()).set(attempt, bytes);
    partner.heldBytes += bytes;
    return true;
  }

  /** Removes an attempt that was given up. Returns false if the attempt was not held. */
  recall(peer: PeerId, attempt: number): boolean {
    const partner = this.partners.get(peer);
    const bytes = partner?.held?.get(attempt);
    if (partner === undefined || bytes === undefined) return false;
    partner.held?.delete(attempt);
    partner.heldBytes -= bytes;
    return true;
  }

  onGreeting(peer: PeerId, effects: Effects): void {
    this.#partnerOf(peer, effects);
    effects.post(peer, refusalOf(GREETING.id, "ERR_NO_HANDLER", "", false));
  }

  /** Called when the peer has replied to the greeting. Returns the attempts that were held. */
  onGreeted(peer: PeerId): Iterable<number> {
    const partner = this.partners.get(peer);
    if (partner?.held === undefined) return [];
    const { held } = partner;
    partner.isGreeted = true;
    partner.held = undefined;
    partner.heldBytes = 0;
    return held.keys();
  }

  setFull(peer: PeerId, isFull: boolean): void {
    const partner = this.partners.get(peer);
    if (partner !== undefined) partner.isFull = isFull;
  }

  /**
   * Announces that this node is leaving. The `requestsDrained` event follows when all partners have
   * released it.
   */
  drain(effects: Effects): void {
    this.hasLeft = true;
    this.awaited = new Set([...this.partners.keys()].filter((peer) => peer !== SELF));
    for (const peer of this.awaited) this.#announce(peer, effects);
    this.onReleased(SELF, effects);
  }

  onLeaving(peer: PeerId, effects: Effects): void {
    const partner = this.#partnerOf(peer, effects);
    partner.departure = "leaving";
    // Watch for the peer's exit, because a new process at its address accepts requests again.
    effects.expect(peer, true);
    this.#release(peer, partner, effects);
  }

  onReleased(peer: PeerId, effects: Effects): void {
    this.awaited?.delete(peer);
    if (this.awaited?.size !== 0) return;
    this.awaited = undefined;
    effects.notify({ type: "requestsDrained" } satisfies RequestsEvent);
  }

  onReturned(peer: PeerId): void {
    const partner = this.partners.get(peer);
    if (partner !== undefined) partner.departure = "none";
  }

  /** Called when the session with a peer has ended. Returns the attempts that were held. */
  forget(peer: PeerId, effects: Effects): Iterable<number> {
    const held = this.partners.get(peer)?.held;
    this.partners.delete(peer);
    this.onReleased(peer, effects);
    return held?.keys() ?? [];
  }

  #partnerOf(peer: PeerId, effects: Effects): Partner {
    const known = this.partners.get(peer);
    if (known !== undefined) return known;
    const partner: Partner = {
      asked: 0,
      handled: 0,
      isFull: false,
      departure: "none",
      isGreeted: false,
      held: undefined,
      heldBytes: 0,
    };
    this.partners.set(peer, partner);
    if (this.hasLeft && peer !== SELF) this.#announce(peer, effects);
    return partner;
  }

  #announce(peer: PeerId, effects: Effects): void {
    this.awaited?.add(peer);
    effects.post(peer, { type: "leaving" });
    effects.expect(peer, true);
  }

  #release(peer: PeerId, partner: Partner, effects: Effects): void {
    if (partner.departure !== "leaving" || partner.asked > 0) return;
    partner.departure = "released";
    effects.post(peer, { type: "released" });
  }
}
