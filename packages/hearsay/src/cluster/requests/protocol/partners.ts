/**
 * The peers that this node exchanges requests with, and how a node that leaves finds out that it has answered them all.
 *
 *     leaving node   leaving ──────────▶   each partner sends no further request,
 *                            ◀── released  and confirms when it has all its answers
 *
 * Gossip about the leave is not enough, because requests can still be on their way.
 * @module
 */
import { NO_PEER } from "../../../core/kernel/index.ts";
import type { PeerId, SessionEffects } from "../../../core/kernel/index.ts";
import type { RequestsEvent } from "./events.ts";
import type { RequestsMessage } from "./wire.ts";

export type Effects = SessionEffects<RequestsMessage>;

/** Stands for this node in place of a peer. */
export const SELF: PeerId = NO_PEER;

interface Partner {
  /** Open requests to it, and from it. */
  asked: number;
  handled: number;
  /** Whether the send queue to this peer is full, so that new requests get `ERR_QUEUE_FULL`. */
  isFull: boolean;
  /** `leaving`: it has announced that it leaves. `released`: this node has confirmed that. */
  departure: "none" | "leaving" | "released";
}

export class Partners {
  /** From the first request until the session ends. */
  private readonly partners = new Map<PeerId, Partner>();
  private hasLeft = false;
  /** While this node drains: the partners that have not released it yet. */
  private awaited: Set<PeerId> | undefined;

  get(peer: PeerId): Readonly<Partner> | undefined {
    return this.partners.get(peer);
  }

  /** A request has begun or ended. */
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

  setFull(peer: PeerId, isFull: boolean): void {
    const partner = this.partners.get(peer);
    if (partner !== undefined) partner.isFull = isFull;
  }

  /** This node leaves. The event `requestsDrained` follows when all partners have released it. */
  drain(effects: Effects): void {
    this.hasLeft = true;
    this.awaited = new Set([...this.partners.keys()].filter((peer) => peer !== SELF));
    for (const peer of this.awaited) this.#announce(peer, effects);
    this.onReleased(SELF, effects);
  }

  onLeaving(peer: PeerId, effects: Effects): void {
    const partner = this.#partnerOf(peer, effects);
    partner.departure = "leaving";
    // Its end must be noticed: a new process at its address takes requests again.
    effects.expect(peer, true);
    this.#release(peer, partner, effects);
  }

  onReleased(peer: PeerId, effects: Effects): void {
    this.awaited?.delete(peer);
    if (this.awaited?.size !== 0) return;
    this.awaited = undefined;
    effects.notify({ type: "requestsDrained" } satisfies RequestsEvent);
  }

  /** The peer is a member again. */
  onReturned(peer: PeerId): void {
    const partner = this.partners.get(peer);
    if (partner !== undefined) partner.departure = "none";
  }

  /** The session with a peer has ended. */
  forget(peer: PeerId, effects: Effects): void {
    this.partners.delete(peer);
    this.onReleased(peer, effects);
  }

  #partnerOf(peer: PeerId, effects: Effects): Partner {
    const known = this.partners.get(peer);
    if (known !== undefined) return known;
    const partner: Partner = { asked: 0, handled: 0, isFull: false, departure: "none" };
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
