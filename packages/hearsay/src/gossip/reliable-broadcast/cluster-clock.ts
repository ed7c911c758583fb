/**
 * The clock that stamps messages: a hybrid logical clock that never goes back.
 *
 * It starts at the wall-clock time, advances with the monotonic clock, and jumps forward to the time
 * of any peer. So a publisher on a host with a slow clock does not look older than it is.
 * @see Kulkarni et al. 2014, Logical Physical Clocks
 * @module
 */
import { NEVER, RESPONSE_MS } from "../../core/kernel/index.ts";
import type { Instant } from "../../core/kernel/index.ts";
import { GREATEST_STAMP } from "../broadcast/publication.ts";

/** The unit of a stamp. Messages share a batch only if they share a stamp. */
export const TICK_MS = 10;

export class ClusterClock {
  /** The stamp of this node's start. Messages with a lower stamp are history. */
  startStamp: number;
  private offsetMs: number;
  private synchronizedAt: Instant = NEVER;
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
    this.#placeStart(stamp, now, askedAt);
    const jump = Math.max(0, stamp - this.stampAt(now));
    this.offsetMs += jump * TICK_MS;
    return jump;
  }

  /**
   * The cluster's time decides what is history, unless this host's clock is consistent with it. Of the
   * seeds that were asked together, the latest time counts, because a seed that has just restarted has
   * only its host's clock. Later times do not count: the cluster's clock may have jumped since the start.
   */
  #placeStart(stamp: number, now: Instant, askedAt: Instant): void {
    const startIfReadAt = (at: Instant): number =>
      stamp - Math.ceil((at - this.#startedAt) / TICK_MS);
    if (this.synchronizedAt === NEVER) {
      this.synchronizedAt = now;
      this.startStamp = Math.min(this.startStamp, startIfReadAt(askedAt));
    }
    if (askedAt <= this.synchronizedAt && now - this.synchronizedAt <= RESPONSE_MS)
      this.startStamp = Math.max(this.startStamp, startIfReadAt(now));
  }
}
