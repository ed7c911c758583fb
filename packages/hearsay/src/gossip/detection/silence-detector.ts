/**
 * The interface of detectors that compute a suspicion level from the times of a member's signs of
 * life.
 *
 *     watch ──▶ heard · heard · heard ┄┄┄ silence ┄┄┄┄▶ level grows
 *                                             level <= limit  the member may just be late
 *                                             level > limit   the member counts as dead
 *
 * A detector needs no network: signs of life may be gossiped heartbeats, acks, or any other
 * message. A detector has no timer, so callers poll it. It has no clock either: callers pass a time
 * that excludes their own pauses (`AwakeClock`).
 * @module
 */
import { restoreState, saveState } from "../../core/kernel/index.ts";
import type { Instant, Saved } from "../../core/kernel/index.ts";

export interface SilenceDetector {
  /** The level above which a silent member counts as dead. */
  readonly limit: number;
  /** Starts to watch a member. The call counts as a sign of life. */
  watch(name: string, now: Instant): void;
  /** Records a sign of life. It is ignored if the member is not watched. */
  heard(name: string, now: Instant): void;
  /** Stops watching a member. */
  forget(name: string): void;
  /**
   * Returns the member's suspicion level, or 0 if the member is not watched. The level never falls
   * without a sign of life.
   */
  level(name: string, now: Instant): number;
  /** Returns the state as plain data. */
  save(): Saved;
  /** Restores a saved state into a new object with the same options. */
  restore(saved: Saved): void;
}

/**
 * The timeout detector of van Renesse et al. 1998. Its level is the silence in milliseconds, and
 * its limit is T_fail.
 */
export class TimeoutDetector implements SilenceDetector {
  readonly limit: number;
  private readonly receivedAt = new Map<string, Instant>();

  /** @param failMs The silence in milliseconds after which a member counts as dead (T_fail). */
  constructor(failMs: number) {
    this.limit = failMs;
  }

  watch(name: string, now: Instant): void {
    this.receivedAt.set(name, now);
  }

  heard(name: string, now: Instant): void {
    if (this.receivedAt.has(name)) this.receivedAt.set(name, now);
  }

  /** Stops watching a member. */
  forget(name: string): void {
    this.receivedAt.delete(name);
  }

  level(name: string, now: Instant): number {
    return Math.max(0, now - (this.receivedAt.get(name) ?? now));
  }

  /** Returns the state as plain data. */
  save(): Saved {
    return saveState(this);
  }

  /** Restores a saved state into a new object with the same options. */
  restore(saved: Saved): void {
    restoreState(this, saved);
  }
}
