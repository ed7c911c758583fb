/**
 * Manages the links that repair, hand-over and large rumors open on demand.
 *
 * A protocol holds at most one reference to a link, and the side that dialed closes the link.
 * Callers therefore never release a link themselves, because that could abort another transfer on
 * either side. A link closes when it is idle, even if its peer keeps sending datagrams.
 * @module
 */
import { later, RESPONSE_MS } from "../../core/kernel/index.ts";
import type { Instant, PeerId, TenantEffects } from "../../core/kernel/index.ts";

type Effects = Pick<TenantEffects, "link" | "unlink">;

const IDLE_MS = 3 * RESPONSE_MS;

export class LinkLeases {
  private readonly up = new Set<PeerId>();
  /** The links that this tenant holds, each with the time at which it counts as idle. */
  private readonly leases = new Map<PeerId, Instant>();

  isUp(peer: PeerId): boolean {
    return this.up.has(peer);
  }

  /** Requests a link. `linkUp` or `linkDown` follows. */
  open(peer: PeerId, now: Instant, effects: Effects): void {
    this.leases.set(peer, later(now, IDLE_MS));
    effects.link(peer);
  }

  renew(peer: PeerId, now: Instant): void {
    if (this.leases.has(peer)) this.leases.set(peer, later(now, IDLE_MS));
  }

  onUp(peer: PeerId, now: Instant): void {
    this.up.add(peer);
    this.renew(peer, now);
  }

  onDown(peer: PeerId): void {
    this.up.delete(peer);
    this.leases.delete(peer);
  }

  /**
   * Releases the idle links. A link that is still being dialed is kept, because the dial has its
   * own timeout.
   */
  releaseIdle(now: Instant, isBusy: (peer: PeerId) => boolean, effects: Effects): void {
    for (const [peer, idleAt] of this.leases) {
      if (now < idleAt || !this.up.has(peer) || isBusy(peer)) continue;
      this.leases.delete(peer);
      effects.unlink(peer);
    }
  }
}
