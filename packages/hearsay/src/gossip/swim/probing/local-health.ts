/**
 * Local health (memberlist's awareness): a score of how slow this node itself appears to be.
 *
 *     0 ──────────────▶ max
 *     healthy           slow: probe timeouts are multiplied by score + 1
 *
 * The score rises with each sign that this node is slow, and falls with each successful probe.
 * `SelfDistrust`, below, detects that this node was paused, which is one of those signs.
 * @see Lifeguard §III.A; docs/protocols/lifeguard.md, local health
 * @module
 */
import { NEVER } from "../../../core/kernel/index.ts";
import type { Instant, TenantEffects } from "../../../core/kernel/index.ts";
import type { MembershipConfig } from "../config.ts";

export class LocalHealth {
  readonly #maxScore: number;
  /** The local health score, where 0 means healthy. */
  score = 0;

  /**
   * `multiplier` is the largest `factor` (memberlist's AwarenessMaxMultiplier). A value of 1
   * disables scaling.
   */
  constructor(multiplier: number) {
    this.#maxScore = multiplier - 1;
  }

  /** The multiplier for the probe interval and the probe timeout. */
  get factor(): number {
    return this.score + 1;
  }

  /** Adds `delta` to the score, and clamps the result to its range. */
  change(delta: number): void {
    this.score = Math.min(Math.max(this.score + delta, 0), this.#maxScore);
  }
}

// Self-distrust: a node that was paused does not blame other members for the answers it has missed.
//
//     deadline          now
//        ├──── late ─────┤   every running probe, suspicion and exchange is extended by this time
//        │    paused     ├─── no accusation for one probe timeout, and no verdict for another
//
// A process that is stopped, swapped out or busy wakes up late, and all its timeouts seem to have
// expired. The lateness itself reveals the pause, so no extra timer is needed. Lateness is checked
// on every input, because after a pause the sockets are read before the timer fires. See
// docs/protocols/lifeguard.md, self-distrust.

export type SelfDistrustConfig = Pick<MembershipConfig, "selfDistrust" | "lateWakeUpMs">;

/** The components that wait for other members with a timeout. */
export interface HasDeadlines {
  /**
   * Extends all pending probes and suspicions by `lateMs`, the time by which this node was late.
   */
  extendDeadlines(lateMs: number, now: Instant): void;
}

export class SelfDistrust {
  /** Lateness above this counts as a pause. */
  readonly #allowedMs: number;
  readonly #health: LocalHealth;
  readonly #parts: HasDeadlines;
  /** The most recently seen deadline. `dueAt` is the time from which lateness is measured. */
  private deadline: Instant = NEVER;
  private dueAt: Instant = NEVER;
  /**
   * How long after the deadline the current input has arrived. The value is negative if the input
   * is early.
   */
  lateMs = 0;
  private lastInputAt = -Infinity as Instant;

  constructor(config: SelfDistrustConfig, health: LocalHealth, parts: HasDeadlines) {
    this.#allowedMs = config.selfDistrust ? config.lateWakeUpMs : Infinity;
    this.#health = health;
    this.#parts = parts;
  }

  /**
   * Checks whether this input is late for `deadline`, and if so extends all timeouts and returns
   * true. If the deadline was already in the past when it was set, lateness is measured from the
   * input that set it.
   */
  handleInput(deadline: Instant, now: Instant, effects: Pick<TenantEffects, "drop">): boolean {
    if (deadline !== this.deadline) {
      this.deadline = deadline;
      this.dueAt = deadline > this.lastInputAt ? deadline : this.lastInputAt;
    }
    this.lastInputAt = now;
    const lateMs = (this.lateMs = now - this.dueAt);
    if (!(lateMs > this.#allowedMs)) return false;
    this.dueAt = now;
    this.#health.change(1);
    this.#parts.extendDeadlines(lateMs, now);
    effects.drop("lateWakeUp");
    return true;
  }
}
