/**
 * Lets a node that leaves find out when it can close its links without losing a request or an answer.
 *
 *     leaving node   leaving ──────────▶   each peer with a lane sends no further request,
 *                            ◀── released  and confirms when it has all its answers
 *
 * The news of the leave is not enough: it travels by gossip, and requests and answers can still be on their way.
 * @module
 */
import type { PeerId, TenantEffects } from "../kernel/index.ts";
import type { RequestsEvent } from "./events.ts";
import type { Lanes } from "./lanes.ts";
import type { OwnRequests } from "./own-requests.ts";
import type { RequestsMessage } from "./wire.ts";

export interface SavedDepartures {
  readonly leaving: ReadonlyMap<PeerId, boolean>;
  readonly awaited: readonly PeerId[] | undefined;
}

type Effects = TenantEffects<RequestsMessage>;

export class Departures {
  readonly #lanes: Lanes;
  readonly #own: OwnRequests;
  /** Peers that leave, and whether this node has released them. */
  readonly #leaving = new Map<PeerId, boolean>();
  /** While this node drains: the peers that have not released it yet. */
  #awaited: Set<PeerId> | undefined;

  constructor(lanes: Lanes, own: OwnRequests) {
    this.#lanes = lanes;
    this.#own = own;
  }

  /** Whether a peer takes no further requests. */
  isLeaving(peer: PeerId): boolean {
    return this.#leaving.has(peer);
  }

  /** This node leaves. The event `requestsDrained` follows when all peers have released it. */
  drain(effects: Effects): void {
    this.#awaited = new Set(this.#lanes.peers());
    for (const peer of this.#awaited) this.#lanes.send(peer, { type: "leaving" }, effects);
  }

  onLeaving(peer: PeerId): void {
    this.#leaving.set(peer, false);
  }

  onReleased(peer: PeerId): void {
    this.#awaited?.delete(peer);
  }

  /** The link to a peer has ended, or the peer is back. */
  forget(peer: PeerId): void {
    this.#leaving.delete(peer);
    this.#awaited?.delete(peer);
  }

  /** Sends and reports what is due. Call it after every input. */
  settle(effects: Effects): void {
    for (const [peer, isReleased] of this.#leaving) {
      if (!this.#lanes.has(peer)) this.#leaving.delete(peer);
      else if (!isReleased && !this.#own.isAsking(peer)) {
        this.#leaving.set(peer, true);
        this.#lanes.send(peer, { type: "released" }, effects);
      }
    }
    if (this.#awaited === undefined) return;
    for (const peer of this.#awaited) if (this.#lanes.has(peer)) return;
    this.#awaited = undefined;
    effects.notify({ type: "requestsDrained" } satisfies RequestsEvent);
  }

  save(): SavedDepartures {
    return { leaving: new Map(this.#leaving), awaited: this.#awaited && [...this.#awaited] };
  }

  restore({ leaving, awaited }: SavedDepartures): void {
    for (const [peer, isReleased] of leaving) this.#leaving.set(peer, isReleased);
    this.#awaited = awaited && new Set(awaited);
  }
}
