/**
 * Spreads work over event-loop iterations, so that the node can answer probes in between. It counts
 * units of work instead of reading a clock, so it behaves the same in virtual time.
 * @module
 */
import { LazySet } from "../../../core/kernel/index.ts";

type Task = readonly [share: number, run: () => void];

export class WorkSlices {
  readonly #nextTurn: (callback: () => void) => void;
  readonly #waiting = new LazySet<Task>();
  /** The work done since the last pause, where 1 is the budget of one event-loop iteration. */
  #done = 0;
  #isBusy = false;

  constructor(nextTurn: (callback: () => void) => void) {
    this.#nextTurn = nextTurn;
  }

  /**
   * Runs a task that uses this share of an iteration's budget. The task runs immediately if budget
   * is left, and otherwise after the tasks that are queued before it.
   */
  add(share: number, run: () => void): void {
    this.#waiting.add([share, run]);
    if (!this.#isBusy) this.#work();
  }

  #work(): void {
    this.#isBusy = true;
    for (const task of this.#waiting) {
      if (this.#done >= 1) {
        this.#done = 0;
        return this.#nextTurn(() => this.#work());
      }
      const [share, run] = task;
      this.#waiting.delete(task);
      this.#done += share;
      run();
    }
    this.#isBusy = false;
  }
}
