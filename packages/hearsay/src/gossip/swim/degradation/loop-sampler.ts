/**
 * Estimates the share of time for which the event loop is blocked, from the lateness of timers.
 *
 * The probe timer alone cannot show this, because it falls into step with periodic work. The
 * intervals here advance by about a third of each common period, from 100 ms to 1 s.
 * @see docs/protocols/degradation.md
 * @module
 */
import { later, NEVER } from "../../../core/kernel/index.ts";
import type { Instant } from "../../../core/kernel/index.ts";

const IDLE_SAMPLE_MS = 11_337;
const WINDOW_SAMPLE_MS = 337;
/** About ten seconds. */
const WINDOW_SAMPLES = 30;
/** Above the timer resolution of Windows, which is 15.6 ms. */
const LATE_SAMPLE_MS = 20;
const BLOCKED_SHARE = 0.25;

export class LoopSampler {
  deadline: Instant = NEVER;
  /** The samples of the current window, which begins with a late timer. */
  private samples = 0;
  private lateSamples = 0;
  private isMeasuring = false;
  private wasBlocked = false;

  /** Whether the loop was blocked in the previous window, or is in the current one so far. */
  get isBlocked(): boolean {
    return this.wasBlocked || this.#hasManyLateSamples();
  }

  start(now: Instant): void {
    if (this.deadline === NEVER) this.deadline = later(now, IDLE_SAMPLE_MS);
  }

  /**
   * Returns whether a window has ended in which the loop was blocked. A pause of any length falls
   * into one window. `lateMs` is the lateness of membership's other timers.
   */
  handleInput(lateMs: number, now: Instant): boolean {
    if (!this.isMeasuring && lateMs > LATE_SAMPLE_MS && this.deadline !== NEVER) {
      this.deadline = later(now, -lateMs);
    }
    if (now < this.deadline) return false;
    const overdueMs = now - this.deadline;
    if (overdueMs > LATE_SAMPLE_MS) {
      this.isMeasuring = true;
      this.lateSamples += Math.ceil((overdueMs - LATE_SAMPLE_MS) / WINDOW_SAMPLE_MS);
    }
    if (!this.isMeasuring) {
      this.deadline = later(this.deadline, IDLE_SAMPLE_MS);
      return false;
    }
    const due = 1 + Math.floor(overdueMs / WINDOW_SAMPLE_MS);
    this.samples += due;
    this.deadline = later(this.deadline, due * WINDOW_SAMPLE_MS);
    if (this.samples < WINDOW_SAMPLES) return false;
    this.wasBlocked = this.#hasManyLateSamples();
    this.isMeasuring = this.lateSamples > 1;
    this.samples = this.lateSamples = 0;
    return this.wasBlocked;
  }

  #hasManyLateSamples(): boolean {
    return this.lateSamples > 1 && this.lateSamples >= BLOCKED_SHARE * this.samples;
  }
}
