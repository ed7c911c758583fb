/**
 * Work for clients in small steps, so that probes are answered between them.
 *
 *     turn of the event loop:  sockets and timers │ step step step │ sockets and timers │ step step …
 *
 * All clients share one queue. So a turn is as short with hundreds of them as with one, and each gets its share.
 * @module
 */
import { setImmediate as nextTurn } from "node:timers/promises";

/**
 * Steps of work for clients of the RPC in one turn of the event loop. Further ones wait for the next. This and the
 * next are our choice: more serves clients sooner, and delays probes.
 */
export const MAX_STEPS_PER_TURN = 128;

/** No further step begins in a turn whose steps have taken so long. */
const TURN_MS = 3;

const waiting: (() => void)[] = [];
let isRunning = false;

/** Resolves when the caller may work for a few milliseconds at most. */
export function nextStep(): Promise<void> {
  return new Promise((resolve) => {
    waiting.push(resolve);
    if (!isRunning) void runSteps();
  });
}

/** Runs works of many steps one after the other, so that only one at a time holds its memory. */
export class Lane {
  #last: Promise<unknown> = Promise.resolve();

  run<T>(work: () => Promise<T>): Promise<T> {
    const result = this.#last.then(nextStep).then(work);
    this.#last = result.then(forget, forget);
    return result;
  }
}

function forget(): void {}

async function runSteps(): Promise<void> {
  isRunning = true;
  while (waiting.length > 0) {
    await nextTurn();
    const end = performance.now() + TURN_MS;
    for (let left = MAX_STEPS_PER_TURN; left > 0 && waiting.length > 0; left--) {
      waiting.shift()?.();
      // A tick comes after all promises that can go on, and so after the whole step.
      await new Promise((resolve) => process.nextTick(resolve));
      if (performance.now() > end) break;
    }
  }
  isRunning = false;
}
