/**
 * A clock that stops while this node is paused, so that a detector does not blame members for the
 * pause.
 *
 *     host's clock    ├──tick──┤├──tick──┤├──tick──┄┄┄ stopped ┄┄┄┄┤├──tick──┤
 *     awake           ├──tick──┤├──tick──┤├──tick──┤                ├──tick──┤
 *
 * An input that arrives after the state machine's deadline reveals a pause. The clock omits the
 * time by which the input was late.
 * @module
 */
import { later, restoreState, saveState } from "../../core/kernel/index.ts";
import type { Instant, Saved } from "../../core/kernel/index.ts";

export class AwakeClock {
  private omittedMs = 0;
  /**
   * The lateness that was already counted for the current deadline. Several inputs may come before
   * the timeout.
   */
  private lateMs = 0;

  /** The total time that the clock has omitted so far, in milliseconds. */
  get excusedMs(): number {
    return this.omittedMs;
  }

  /**
   * Returns the clock's time when an input arrives, and omits any time past the state machine's
   * `deadline`.
   */
  at(now: Instant, deadline: Instant): Instant {
    const lateMs = Math.max(0, now - deadline);
    this.omittedMs += Math.max(0, lateMs - this.lateMs);
    this.lateMs = lateMs;
    return this.read(now);
  }

  /** Returns the clock's time between two inputs. */
  read(now: Instant): Instant {
    return later(now, -this.omittedMs);
  }

  /** Call this method when the state machine sets a new deadline. */
  rearmed(): void {
    this.lateMs = 0;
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
