/**
 * Heartbeats on the links of the active view. TCP alone does not notice a host that has lost its
 * power.
 * @module
 */
import { later, NEVER } from "../../core/kernel/index.ts";
import type { Instant, PeerId } from "../../core/kernel/index.ts";

/** Heartbeats that a neighbour may miss, so that a short pause does not close its link. */
const MISSED_BEATS = 3;

export class KeepAlive {
  readonly #periodMs: number;
  private nextAt: Instant = NEVER;
  /** When each neighbour last sent a message; `undefined` before the start. */
  private heardAt: Map<PeerId, Instant> | undefined;

  constructor(periodMs: number) {
    this.#periodMs = periodMs;
  }

  get deadline(): Instant {
    return this.nextAt;
  }

  start(now: Instant): void {
    this.nextAt = later(now, this.#periodMs);
    this.heardAt = new Map();
  }

  isDue(now: Instant): boolean {
    return now >= this.nextAt;
  }

  heard(peer: PeerId, now: Instant): void {
    this.heardAt?.set(peer, now);
  }

  forget(peer: PeerId): void {
    this.heardAt?.delete(peer);
  }

  /**
   * Starts the next period, and returns the neighbours that have been silent for too long. Time
   * during which this node itself was paused does not count.
   */
  beat(neighbours: readonly PeerId[], now: Instant): readonly PeerId[] {
    const heardAt = this.heardAt as Map<PeerId, Instant>;
    const lateness = now - this.nextAt;
    this.nextAt = later(now, this.#periodMs);
    const known = new Map<PeerId, Instant>();
    const silent: PeerId[] = [];
    for (const peer of neighbours) {
      const heard = later(heardAt.get(peer) ?? now, lateness);
      known.set(peer, heard);
      if (now - heard > MISSED_BEATS * this.#periodMs) silent.push(peer);
    }
    this.heardAt = known;
    return silent;
  }
}
