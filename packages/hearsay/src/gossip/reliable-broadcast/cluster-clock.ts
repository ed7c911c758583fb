/**
 * The clock that timestamps messages: a hybrid logical clock that never goes backwards.
 *
 * It starts at the wall-clock time, advances with the monotonic clock, and jumps forward to the
 * time of any peer that is ahead. The messages of a publisher whose host has a slow clock therefore
 * do not look older than they are.
 * @see Kulkarni et al. 2014, Logical Physical Clocks
 * @module
 */
import { NEVER, RESPONSE_MS, ROUND_TRIP_MS } from "../../core/kernel/index.ts";
import type { Instant } from "../../core/kernel/index.ts";
import { GREATEST_STAMP } from "../broadcast/publication.ts";
import { NO_LAGS, publishedAt, withLag } from "./clock-lags.ts";
import type { ClockLag, ClockLags } from "./clock-lags.ts";

/** The resolution of a stamp. Messages can share a batch only if they have the same stamp. */
export const TICK_MS = 10;
/** Latency alone causes smaller jumps. */
export const LEAST_LAG_TICKS: number = RESPONSE_MS / TICK_MS;
/** A jump is underestimated by the transit time of the peer's reading. */
const TRANSIT_TICKS = ROUND_TRIP_MS / TICK_MS;

export class ClusterClock {
  /** The jumps of the cluster's clocks that this node knows of. Summaries spread them. */
  lags: ClockLags = NO_LAGS;
  /** This node's start on the clock of its host or of its first peers. */
  private placedStart: number;
  /** This node's start on the slowest clock that has stamped a message since. */
  private laggingStart: number = Infinity;
  private offsetMs: number;
  private synchronizedAt: Instant = NEVER;
  readonly #startedAt: Instant;

  constructor(wallMs: number, startedAt: Instant) {
    this.offsetMs = Math.max(wallMs, TICK_MS) - startedAt;
    this.#startedAt = startedAt;
    this.placedStart = this.stampAt(startedAt);
  }

  /** The stamp at which this node started. Messages with a lower stamp count as history. */
  get startStamp(): number {
    return Math.min(this.placedStart, this.laggingStart);
  }

  stampAt(at: number): number {
    return Math.max(1, Math.floor((at + this.offsetMs) / TICK_MS));
  }

  /**
   * Adopts a peer's time if it is later. Returns the number of ticks by which the clock has jumped.
   * @param askedAt the earliest time at which the peer can have read its clock. Without it,
   * `startStamp` does not change.
   */
  observe(stamp: number, now: Instant, askedAt: Instant | undefined): number {
    // Stamps in the upper half of the range are ignored, so that no peer can make the clock
    // overflow.
    if (stamp === 0 || stamp > GREATEST_STAMP / 2) return 0;
    if (askedAt !== undefined) this.#placeStart(stamp, now, askedAt);
    const jump = Math.max(0, stamp - this.stampAt(now));
    this.offsetMs += jump * TICK_MS;
    if (jump >= LEAST_LAG_TICKS && this.lags.length > 0)
      this.lags = this.lags.map((lag) => ({ stamp: lag.stamp, ticks: lag.ticks + jump }));
    return jump;
  }

  /** Moves `startStamp` back if the message of this lag was published after this node's start. */
  addLag(lag: ClockLag, now: Instant): void {
    if (publishedAt(lag) > this.stampAt(now)) return;
    this.lags = withLag(this.lags, lag);
    const start = this.stampAt(this.#startedAt) - TRANSIT_TICKS;
    if (publishedAt(lag) >= start)
      this.laggingStart = Math.min(this.laggingStart, start - lag.ticks);
  }

  /**
   * Corrects `startStamp`, which determines what counts as history, to the cluster's time, unless
   * this host's clock is consistent with that time. Among the seeds that were asked together, the
   * latest time counts, because a seed that has just restarted has only its host's clock. Later
   * readings are ignored, because the cluster's clock may have jumped since this node started.
   */
  #placeStart(stamp: number, now: Instant, askedAt: Instant): void {
    const startIfReadAt = (at: Instant): number =>
      stamp - Math.ceil((at - this.#startedAt) / TICK_MS);
    if (this.synchronizedAt === NEVER) {
      this.synchronizedAt = now;
      // Take the earliest possible start, because a later start would hide losses.
      if (this.placedStart > startIfReadAt(askedAt)) this.placedStart = startIfReadAt(now);
    }
    if (askedAt <= this.synchronizedAt && now - this.synchronizedAt <= RESPONSE_MS)
      this.placedStart = Math.max(this.placedStart, startIfReadAt(now));
  }
}
