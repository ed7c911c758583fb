/**
 * Counts what closing the node would end for the program: pending calls, open iterators and held locks.
 * Time is divided into periods, so that lasting waits can be found without a list of all waits.
 * @module
 */
import type { WaitPeriod } from "../host/managed-node.ts";

/** @internal */
export class OpenWaits {
  #period = 0;
  #open = 0;
  /** Open waits that began in earlier periods. */
  #lasting = 0;
  #hasNewWait = false;

  /** Returns the argument for `end`. */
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
