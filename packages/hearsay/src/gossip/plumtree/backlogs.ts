/**
 * The neighbours that have payloads queued for this node, according to their latest checkpoints.
 *
 * On a slow line, announcements and summaries arrive long before the payloads of such a backlog. A
 * request would only transfer those payloads twice, so requests wait while the neighbour's bytes
 * keep arriving. Without a backlog, no request waits.
 * @module
 */
import { stateClass } from "../../core/kernel/index.ts";
import type { Instant, PathQueries, PeerId } from "../../core/kernel/index.ts";

interface Backlog {
  readonly since: Instant;
  /** The neighbour counts as silent after a pause of this length. */
  readonly pauseMs: number;
}

export class Backlogs {
  static {
    stateClass("PlumtreeBacklogs", this);
  }

  private readonly leastPauseMs: number;
  private readonly byPeer = new Map<PeerId, Backlog>();

  constructor(leastPauseMs: number) {
    this.leastPauseMs = leastPauseMs;
  }

  /** Returns whether the checkpoint ends a backlog. */
  onCheckpoint(peer: PeerId, pauseMs: number, now: Instant): boolean {
    if (pauseMs === 0) return this.byPeer.delete(peer);
    const since = this.byPeer.get(peer)?.since ?? now;
    this.byPeer.set(peer, { since, pauseMs: Math.max(pauseMs, this.leastPauseMs) });
    return false;
  }

  forget(peer: PeerId): void {
    this.byPeer.delete(peer);
  }

  /** Whether the peer is sending a backlog, and has been doing so for at least `forMs`. */
  isArriving(peer: PeerId, now: Instant, links: PathQueries, forMs = 0): boolean {
    const backlog = this.byPeer.get(peer);
    if (backlog === undefined || now - backlog.since < forMs) return false;
    if (now - (links.receivedAt?.(peer) ?? -Infinity) < backlog.pauseMs) return true;
    // On a saturated line, TCP can stall one connection for seconds while the others continue.
    for (const other of this.byPeer.keys())
      if (other !== peer && links.isReceiving?.(other) === true) return true;
    return false;
  }
}
