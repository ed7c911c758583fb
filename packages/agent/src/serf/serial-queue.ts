/**
 * Runs asynchronous tasks one at a time. Concurrent tasks would all hold their memory at once.
 * @module
 */
import { nextTurn } from "../turns.ts";

export class SerialQueue {
  #last: Promise<unknown> = Promise.resolve();

  run<T>(work: () => Promise<T>): Promise<T> {
    const result = this.#last.then(nextTurn).then(work);
    this.#last = result.then(forget, forget);
    return result;
  }
}

function forget(): void {}
