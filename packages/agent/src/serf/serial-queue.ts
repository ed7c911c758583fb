/**
 * Runs works of many steps one after the other, so that only one at a time holds its memory.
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
