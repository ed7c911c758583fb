/**
 * The clock that stamps messages: a hybrid logical clock that never goes back.
 *
 * It starts at the wall-clock time, advances with the monotonic clock, and jumps forward to the time
 * of any peer. So a publisher on a host with a slow clock does not look older than it is.
 * @see Kulkarni et al. 2014, Logical Physical Clocks
 * @module
 */
import type { Instant } from "../../core/kernel/index.ts";
import { GREATEST_STAMP } from "../broadcast/publication.ts";

/** The unit of a stamp. Messages share a batch only if they share a stamp. */
export const TICK_MS = 10;

export class ClusterClock {
  /** The stamp of this node's start. Messages with a lower stamp are history. */
  startStamp: number;
  private offsetMs: number;
  private isSynchronized = false;
  readonly #startedAt: Instant;

  constructor(wallMs: number, startedAt: Instant) {
    this.offsetMs = Math.max(wallMs, TICK_MS) - startedAt;
    this.#startedAt = startedAt;
    this.startStamp = this.stampAt(startedAt);
  }

  stampAt(at: number): number {
    return Math.max(1, Math.floor((at + this.offsetMs) / TICK_MS));
  }

  /**
   * Adopts a peer's time if it is later. Returns the ticks by which the clock has jumped.
   * @param askedAt the earliest moment at which the peer can have read its clock
   */
  observe(stamp: number, now: Instant, askedAt: Instant): number {
    // Half of the range stays free, so that no peer can make the clock overflow.
    if (stamp === 0 || stamp > GREATEST_STAMP / 2) return 0;
    if (!this.isSynchronized) {
      // The cluster's time decides what is history, unless this host's clock is consistent with it.
      const startIfReadAt = (at: Instant): number =>
        stamp - Math.ceil((at - this.#startedAt) / TICK_MS);
      this.startStamp = Math.max(
        startIfReadAt(now),
        Math.min(this.startStamp, startIfReadAt(askedAt)),
      );
      this.isSynchronized = true;
    }
    const jump = Math.max(0, stamp - this.stampAt(now));
    this.offsetMs += jump * TICK_MS;
    return jump;
  }
}
