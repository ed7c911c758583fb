/**
 * Backs off the rounds of repair while they find no differences: the pause doubles, up to a limit.
 * This suits neighbours on links, because a link loses no messages while it is up.
 * @see Levis et al. 2011, The Trickle Algorithm (RFC 6206)
 * @module
 */
import { SECOND_MS } from "../../core/kernel/index.ts";
import type { Instant } from "../../core/kernel/index.ts";

/**
 * No round is skipped for this time after a change. The value equals the time after which an
 * unresponsive neighbour is removed.
 */
const ALERT_MS = 8 * SECOND_MS;
const LONGEST_PAUSE_MS = 20 * SECOND_MS;

export class QuietRounds {
  private changedAt: Instant;
  private roundAt = -Infinity;

  constructor(now: Instant) {
    this.changedAt = now;
  }

  /** Resets the backoff. Call it when the data or the neighbours have changed. */
  restart(now: Instant): void {
    this.changedAt = now;
  }

  /** Returns whether the round that is due should run, or false if it is skipped. */
  begins(now: Instant, minPauseMs = 0): boolean {
    const pauseMs = Math.min(this.roundAt - this.changedAt - ALERT_MS, LONGEST_PAUSE_MS);
    if (now - this.roundAt < Math.max(pauseMs, minPauseMs)) return false;
    this.roundAt = now;
    return true;
  }
}
