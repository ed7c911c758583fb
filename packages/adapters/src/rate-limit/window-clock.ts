/**
 * The clock for the windows of a rate limit. It starts at the wall-clock time and ignores later
 * steps of the wall clock, unless the wall clocks of a majority of instances step forward.
 *
 * Each window is sent with a reading of the sender's clock. When two instances have different
 * clocks, both use the clock that started earlier, and convert the windows of the other clock. The
 * absolute time need not be correct, because windows are never persisted.
 * @module
 */
import type { Platform } from "../node/platform.ts";

/** A reading of a window clock. The start time identifies the clock. */
export type WindowTime = readonly [startMs: number, nowMs: number];

/** Clock differences up to this value are ignored, because they may be caused by message delay. */
const TOLERANCE_MS = 1000;

export class WindowClock {
  readonly #platform: Platform;
  readonly #onStep: (ms: number) => void;
  #startMs: number;
  /** The value of this clock when the monotonic clock was 0. */
  #origin: number;
  /** The baseline offset of the wall clock from this clock, which does not count as a step. */
  #wallLeadMs = 0;
  /** The origin of the wall clock when `takeNewStep` last saw it change. */
  #wallOrigin: number;

  /** @param onStep must shift the windows of this instance by the given time */
  constructor(platform: Platform, onStep: (ms: number) => void) {
    this.#platform = platform;
    this.#onStep = onStep;
    this.#startMs = platform.wallMs();
    this.#origin = this.#startMs - platform.now();
    this.#wallOrigin = this.#origin;
  }

  /**
   * Returns the wall-clock time if it is within the tolerance of this clock, because synchronized
   * wall clocks are more accurate than readings from messages.
   */
  now(): number {
    const [wallMs, steadyMs] = [this.#platform.wallMs(), this.#steadyMs];
    return Math.abs(wallMs - steadyMs) <= TOLERANCE_MS ? wallMs : steadyMs;
  }

  get reading(): WindowTime {
    return [this.#startMs, this.#steadyMs];
  }

  /** Returns how far the wall clock has stepped forward relative to this clock. */
  stepMs(): number {
    const leadMs = this.#platform.wallMs() - this.#steadyMs;
    // A backward step is never followed, because it would extend windows.
    if (leadMs < this.#wallLeadMs - TOLERANCE_MS) this.#wallLeadMs = leadMs;
    return leadMs > this.#wallLeadMs + TOLERANCE_MS ? leadMs - this.#wallLeadMs : 0;
  }

  /**
   * Returns whether the wall clock has stepped since the last call and is now ahead of this clock.
   */
  takeNewStep(): boolean {
    const wallOrigin = this.#platform.wallMs() - this.#platform.now();
    if (Math.abs(wallOrigin - this.#wallOrigin) <= TOLERANCE_MS) return false;
    this.#wallOrigin = wallOrigin;
    return this.stepMs() > 0;
  }

  /**
   * Follows the wall clock's step by at most `ms`. Other instances follow when they receive the
   * next reading.
   */
  follow(ms: number): void {
    this.#origin += Math.min(ms, this.stepMs());
  }

  /**
   * Processes a clock reading from another instance. Returns how far the sender's windows must be
   * shifted.
   */
  receive([startMs, nowMs]: WindowTime): number {
    const differenceMs = Math.trunc(nowMs - this.#origin - this.#platform.now());
    const aheadMs = Math.abs(differenceMs) > TOLERANCE_MS ? differenceMs : 0;
    if (startMs > this.#startMs) return -aheadMs;
    if (startMs === this.#startMs) {
      // An earlier reading only means that the message was delayed. A later reading means that this
      // machine's clock is slow, that the machine was suspended, or that most wall clocks have
      // stepped.
      this.#origin += Math.max(0, differenceMs);
    } else {
      this.#startMs = startMs;
      this.#origin += aheadMs;
      this.#wallLeadMs -= aheadMs;
      if (aheadMs !== 0) this.#onStep(aheadMs);
    }
    return 0;
  }

  get #steadyMs(): number {
    return Math.floor(this.#origin + this.#platform.now());
  }
}
