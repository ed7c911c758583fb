/**
 * Finds partners that run 0.5 or older. Such a node ignores the datagrams of aggregates, and only a
 * link reveals its version. So one partner at a time is watched, and dialed if it does not answer.
 * @module
 */
import { later, NEVER, NO_PEER, RESPONSE_MS } from "../../core/kernel/index.ts";
import type { Instant, PeerId, Peers, TenantEffects } from "../../core/kernel/index.ts";

export class VersionProbe {
  readonly #peers: Peers;
  private peer: PeerId = NO_PEER;
  /** `NEVER` once the peer is dialed. */
  private dialAt: Instant = NEVER;

  constructor(peers: Peers) {
    this.#peers = peers;
  }

  watches(peer: PeerId): boolean {
    return peer === this.peer;
  }

  onRequestSent(peer: PeerId, now: Instant, effects: TenantEffects): void {
    if (this.peer === NO_PEER) {
      this.#peers.retain(peer);
      this.peer = peer;
      this.dialAt = later(now, RESPONSE_MS);
    } else if (now >= this.dialAt) {
      this.dialAt = NEVER;
      effects.link(this.peer);
    }
  }

  /** The peer has answered, or the dial has ended. */
  end(peer: PeerId, effects: TenantEffects): void {
    if (!this.watches(peer)) return;
    if (this.dialAt === NEVER) effects.unlink(peer);
    this.#peers.release(peer);
    this.peer = NO_PEER;
  }
}
