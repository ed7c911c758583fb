/**
 * Flap damping: each symptom adds to a penalty that decays exponentially. A node is degraded from
 * when the penalty exceeds one threshold until it has decayed below a lower one.
 * @see RFC 2439; docs/protocols/degradation.md
 * @module
 */
import { exp, later, ln, NEVER } from "../../../core/kernel/index.ts";
import type { Instant } from "../../../core/kernel/index.ts";
import type { DegradedReason } from "../tags.ts";

/** Above the penalty of any single incident. */
const SUPPRESS_PENALTY = 1400;
const REUSE_PENALTY = 500;
/** Limits the recovery to 2.6 half-lives after the last symptom. */
const CEILING_PENALTY = 3000;

export class Damping {
  /** The symptom that crossed the threshold, or `undefined` while the node is healthy. */
  reason: DegradedReason | undefined;
  /** When the node recovers, unless it has further symptoms. */
  deadline: Instant = NEVER;
  private penalty = 0;
  private penalizedAt = 0;
  readonly #meanLifeMs: number;

  constructor(halfLifeMs: number) {
    this.#meanLifeMs = halfLifeMs / Math.LN2;
  }

  penalize(penalty: number, reason: DegradedReason, now: Instant): void {
    const decay = this.penalty === 0 ? 0 : exp((this.penalizedAt - now) / this.#meanLifeMs);
    this.penalty = Math.min(this.penalty * decay + penalty, CEILING_PENALTY);
    this.penalizedAt = now;
    if (this.penalty > SUPPRESS_PENALTY) this.reason ??= reason;
    if (this.reason === undefined) return;
    this.deadline = later(now, Math.ceil(this.#meanLifeMs * ln(this.penalty / REUSE_PENALTY)));
  }

  handleTimeout(now: Instant): void {
    if (now < this.deadline) return;
    this.reason = undefined;
    this.deadline = NEVER;
  }
}
