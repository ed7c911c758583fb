/**
 * The interface of detectors that compute a suspicion level from the times of a member's signs of
 * life.
 *
 *     watch ──▶ heard · heard · heard ┄┄┄ silence ┄┄┄┄▶ level grows
 *                                             level <= limit  it may be late
 *                                             level > limit   it is taken for dead
 *
 * A detector needs no network: signs of life may be gossiped heartbeats, acks, or any message. It
 * has no timer, so callers poll it. It has no clock either: callers pass a time that excludes their
 * own pauses (`AwakeClock`).
 * @module
 */
import { restoreState, saveState } from "../../core/kernel/index.ts";
import type { Instant, Saved } from "../../core/kernel/index.ts";

export interface SilenceDetector {
  /** The level above which a silent member counts as dead. */
  readonly limit: number;
  /** Begins to watch a member; that counts as a sign of life. */
  watch(name: string, now: Instant): void;
  /** A sign of life; ignored for members that are not watched. */
  heard(name: string, now: Instant): void;
  /** Stops watching a member. */
  forget(name: string): void;
  /** 0 for members that are not watched. Never falls without a sign of life. */
  level(name: string, now: Instant): number;
  /** The state as plain data. */
  save(): Saved;
  /** Restores a saved state into a new object with the same options. */
  restore(saved: Saved): void;
}

/** The detector of van Renesse et al. 1998: its level is the silence in ms, its limit T_fail. */
export class TimeoutDetector implements SilenceDetector {
  readonly limit: number;
  private readonly heardAt = new Map<string, Instant>();

  /** @param failMs T_fail */
  constructor(failMs: number) {
    this.limit = failMs;
  }

  watch(name: string, now: Instant): void {
    this.heardAt.set(name, now);
  }

  heard(name: string, now: Instant): void {
    if (this.heardAt.has(name)) this.heardAt.set(name, now);
  }

  /** Stops watching a member. */
  forget(name: string): void {
    this.heardAt.delete(name);
  }

  level(name: string, now: Instant): number {
    return Math.max(0, now - (this.heardAt.get(name) ?? now));
  }

  /** The state as plain data. */
  save(): Saved {
    return saveState(this);
  }

  /** Restores a saved state into a new object with the same options. */
  restore(saved: Saved): void {
    restoreState(this, saved);
  }
}
