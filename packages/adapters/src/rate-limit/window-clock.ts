/**
 * The clock of a rate limit's windows. It starts at the wall clock's time, and ignores later jumps.
 *
 * Windows travel with a reading of their clock. Of two clocks, both instances keep the one with the earlier start, and convert the
 * windows of the other. The date need not be right, because windows are never stored.
 * @module
 */
import type { Platform } from "../node/platform.ts";

/** The start identifies the clock. */
export type WindowTime = readonly [startMs: number, nowMs: number];

/** A smaller difference between two clocks may be the delay of a message. */
const TOLERANCE_MS = 1000;

export class WindowClock {
  readonly #platform: Platform;
  readonly #onStep: (ms: number) => void;
  #startMs: number;
  /** The time when the monotonic clock was 0. */
  #origin: number;

  /** @param onStep must move the windows of this instance */
  constructor(platform: Platform, onStep: (ms: number) => void) {
    this.#platform = platform;
    this.#onStep = onStep;
    this.#startMs = platform.wallMs();
    this.#origin = this.#startMs - platform.now();
  }

  /** Prefers a wall clock that agrees, because synchronized clocks are more exact than messages. */
  now(): number {
    const [wallMs, steadyMs] = [this.#platform.wallMs(), this.#steadyMs];
    return Math.abs(wallMs - steadyMs) <= TOLERANCE_MS ? wallMs : steadyMs;
  }

  get reading(): WindowTime {
    return [this.#startMs, this.#steadyMs];
  }

  /** Returns how far the sender's windows must be moved. Instances up to 0.4.1 send no reading. */
  heard(reading: WindowTime | undefined): number {
    if (reading === undefined) return 0;
    const [startMs, nowMs] = reading;
    const differenceMs = Math.trunc(nowMs - this.#origin - this.#platform.now());
    const aheadMs = Math.abs(differenceMs) > TOLERANCE_MS ? differenceMs : 0;
    if (startMs > this.#startMs) return -aheadMs;
    if (startMs === this.#startMs) {
      // An earlier time is a late message. A later time shows that this machine is slow, or was suspended.
      this.#origin += Math.max(0, differenceMs);
    } else {
      this.#startMs = startMs;
      this.#origin += aheadMs;
      if (aheadMs !== 0) this.#onStep(aheadMs);
    }
    return 0;
  }

  get #steadyMs(): number {
    return Math.floor(this.#origin + this.#platform.now());
  }
}
