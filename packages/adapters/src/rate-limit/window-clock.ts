/**
 * The clock of a rate limit's windows. It starts at the wall clock's time, and ignores later steps,
 * unless the wall clocks of most instances step forward.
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
  /** How far the wall clock is ahead of this clock without a step. */
  #wallLeadMs = 0;
  /** The origin of the wall clock when `takeNewStep` last saw it change. */
  #wallOrigin: number;

  /** @param onStep must move the windows of this instance */
  constructor(platform: Platform, onStep: (ms: number) => void) {
    this.#platform = platform;
    this.#onStep = onStep;
    this.#startMs = platform.wallMs();
    this.#origin = this.#startMs - platform.now();
    this.#wallOrigin = this.#origin;
  }

  /** Prefers a wall clock that agrees, because synchronized clocks are more exact than messages. */
  now(): number {
    const [wallMs, steadyMs] = [this.#platform.wallMs(), this.#steadyMs];
    return Math.abs(wallMs - steadyMs) <= TOLERANCE_MS ? wallMs : steadyMs;
  }

  get reading(): WindowTime {
    return [this.#startMs, this.#steadyMs];
  }

  /** Returns how far the wall clock has stepped forward without this clock. */
  stepMs(): number {
    const leadMs = this.#platform.wallMs() - this.#steadyMs;
    // A step back is never followed, because it would prolong windows.
    if (leadMs < this.#wallLeadMs - TOLERANCE_MS) this.#wallLeadMs = leadMs;
    return leadMs > this.#wallLeadMs + TOLERANCE_MS ? leadMs - this.#wallLeadMs : 0;
  }

  /** Whether the wall clock has stepped since the last call, and is now ahead. */
  takeNewStep(): boolean {
    const wallOrigin = this.#platform.wallMs() - this.#platform.now();
    if (Math.abs(wallOrigin - this.#wallOrigin) <= TOLERANCE_MS) return false;
    this.#wallOrigin = wallOrigin;
    return this.stepMs() > 0;
  }

  /** Follows the wall clock's step by at most `ms`. Other instances follow with the next reading. */
  follow(ms: number): void {
    this.#origin += Math.min(ms, this.stepMs());
  }

  /** Returns how far the sender's windows must be moved. */
  heard([startMs, nowMs]: WindowTime): number {
    const differenceMs = Math.trunc(nowMs - this.#origin - this.#platform.now());
    const aheadMs = Math.abs(differenceMs) > TOLERANCE_MS ? differenceMs : 0;
    if (startMs > this.#startMs) return -aheadMs;
    if (startMs === this.#startMs) {
      // An earlier time is a late message. A later time shows that this machine is slow or was suspended, or that most clocks have stepped.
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
