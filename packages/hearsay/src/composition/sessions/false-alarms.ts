/**
 * How long a node waits before it asks relays. In an overloaded cluster, all peers are late, and each question to a relay makes them
 * later still. So a node whose late peers turn out to be reachable, again and again, waits longer.
 * @see RFC 4015, The Eifel response algorithm for TCP, which also lengthens a timeout that was spurious
 * @module
 */
import type { Instant } from "../../kernel/index.ts";

/** Silence after which other routes are tried: TCP's first retransmission timeout (RFC 6298). */
export const STALL_MS = 1000;
/** Less than half the default time limit of a request. */
const MAX_WAIT_MS = 4000;
/**
 * After this time without a false alarm, the wait is `STALL_MS` again. Some times the longest wait.
 */
const CALM_MS = 20_000;

export type SavedFalseAlarms = readonly [latestAt: number, waitMs: number];

export class FalseAlarms {
  #latestAt = -Infinity;
  #waitMs = STALL_MS;

  waitMs(now: Instant): number {
    return now - this.#latestAt < CALM_MS ? this.#waitMs : STALL_MS;
  }

  /** Relays were asked, but the direct link works. Alarms within one wait have one cause, and a single cause changes nothing. */
  add(now: Instant): void {
    const sinceMs = now - this.#latestAt;
    if (sinceMs < this.#waitMs) return;
    this.#waitMs = sinceMs < CALM_MS ? Math.min(2 * this.#waitMs, MAX_WAIT_MS) : STALL_MS;
    this.#latestAt = now;
  }

  save(): SavedFalseAlarms {
    return [this.#latestAt, this.#waitMs];
  }

  restore(saved: SavedFalseAlarms): void {
    [this.#latestAt, this.#waitMs] = saved;
  }
}
