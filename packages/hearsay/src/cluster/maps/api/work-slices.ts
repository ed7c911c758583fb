/**
 * Spreads work over turns of the event loop, so that the node answers probes in between. It counts work and reads no clock, so it
 * does the same in virtual time.
 * @module
 */
import { LazySet } from "../../../core/kernel/index.ts";

type Task = readonly [share: number, run: () => void];

export class WorkSlices {
  readonly #nextTurn: (callback: () => void) => void;
  readonly #waiting = new LazySet<Task>();
  /** The work done since the last pause, in turns. */
  #done = 0;
  #isBusy = false;

  constructor(nextTurn: (callback: () => void) => void) {
    this.#nextTurn = nextTurn;
  }

  /** Runs a task that takes this share of a turn: at once if the turn has room, else after the tasks before it. */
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
