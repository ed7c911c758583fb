/**
 * The clocks of one host.
 *
 *     monotonic   the `now` of the host's machine; runs at `1 + drift` times the world's speed
 *     wall        read by the application, and when a process starts; it can jump
 *
 * Without drift, the monotonic clock equals the world's time.
 * @module
 */
import { NEVER } from "../../../hearsay/src/core/kernel/index.ts";
import type { Instant } from "../../../hearsay/src/core/kernel/index.ts";

/**
 * The maximum fraction by which a host's clock can run fast or slow. It is far more than the drift
 * of any real clock.
 */
export const MAX_DRIFT = 0.5;

export class HostClock {
  #rate = 1;
  /** The clock showed `#shown` when the world's time was `#since`. */
  #since = 0;
  #shown = 0;
  #isTrue = true;
  #wallMs = 0;

  /** The milliseconds by which this wall clock is ahead of the world's wall clock. */
  get wallMs(): number {
    return this.#wallMs;
  }

  /** Returns the value of the monotonic clock at this time of the world. */
  read(at: Instant): Instant {
    return this.#isTrue ? at : this.#skewed(at);
  }

  #skewed(at: Instant): Instant {
    return (this.#shown + (at - this.#since) * this.#rate) as Instant;
  }

  /** Returns the earliest time of the world at which the clock reaches `instant`. */
  whenShown(instant: Instant): Instant {
    return this.#isTrue || instant === NEVER ? instant : this.#whenSkewed(instant);
  }

  #whenSkewed(instant: Instant): Instant {
    let at = this.#since + (instant - this.#shown) / this.#rate;
    // Floating-point rounding can make `at` slightly too early. Correct it, because a timer that
    // fires too early would be rescheduled for the same time.
    while (this.read(at as Instant) < instant) at += Math.max(at, 1) * Number.EPSILON;
    return at as Instant;
  }

  /**
   * Makes the clock run fast by this fraction from the time `at`, or slow if the fraction is
   * negative.
   */
  drift(share: number, at: Instant): void {
    this.#shown = this.read(at);
    this.#since = at;
    this.#rate = 1 + share;
    this.#isTrue = this.#rate === 1 && this.#shown === at;
  }

  /** Moves the wall clock. */
  jump(ms: number): void {
    this.#wallMs += ms;
  }
}
