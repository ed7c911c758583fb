/**
 * Local health (memberlist's awareness): a score of how slow this node seems to be itself.
 *
 *     0 ──────────────▶ max
 *     healthy           slow: probes wait score + 1 times as long
 *
 * The score rises with each sign that this node is slow, and falls with each successful probe.
 * @see Lifeguard §III.A; docs/protocols/lifeguard.md, local health
 * @module
 */

export class LocalHealth {
  readonly #maxScore: number;
  /** 0 is healthy. */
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

  /** Adds to the score, which stays within its bounds. */
  change(delta: number): void {
    this.score = Math.min(Math.max(this.score + delta, 0), this.#maxScore);
  }
}
