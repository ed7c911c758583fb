/**
 * Counts the program's waits, which closing the node would end: pending calls, open iterators and
 * held locks. Time is divided into periods, so that long-lasting waits can be detected without
 * keeping a list of all waits.
 * @module
 */
import type { WaitPeriod } from "../host/managed-node.ts";

export class OpenWaits {
  #period = 0;
  #open = 0;
  /** The number of open waits that began in earlier periods. */
  #lasting = 0;
  #hasNewWait = false;

  /** Records the start of a wait, and returns the period to pass to `end`. */
  begin(): number {
    this.#open++;
    this.#hasNewWait = true;
    return this.#period;
  }

  end(period: number): void {
    this.#open--;
    if (period !== this.#period) this.#lasting--;
  }

  /** Describes the current period, and starts the next. */
  endPeriod(): WaitPeriod {
    const ended = { hasNewWait: this.#hasNewWait, hasLastingWait: this.#lasting > 0 };
    this.#period++;
    this.#lasting = this.#open;
    this.#hasNewWait = false;
    return ended;
  }
}
