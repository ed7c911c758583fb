/**
 * The API's share of the event loop. All requests together get one slice of each turn; probes and timers get the rest.
 *
 *     if (isTurnOver()) await nextTurn();     before each step of bounded work
 *
 * Steps that wait go on in the order in which they came.
 * @module
 */
import { nextTick } from "node:process";
import { setImmediate } from "node:timers";

/**
 * Ms of one turn of the event loop after which the API begins no further step. Our choice: longer serves more
 * requests, and delays probes.
 */
const MAX_SLICE_MS = 2;

/** The event loop is one for the process, and so is its slice. */
let endsAt: number | undefined;
/** Whether the slice began after this turn's reading of the sockets, so that the next slice is a whole turn away. */
let isLateInTurn = false;
const waiting: (() => void)[] = [];

/** Whether the next step must wait. The first call of a turn begins the slice. */
export function isTurnOver(): boolean {
  if (endsAt !== undefined) return performance.now() >= endsAt;
  endsAt = performance.now() + MAX_SLICE_MS;
  setImmediate(beginTurn);
  return false;
}

/** Resolves when there is time for a step again. */
export function nextTurn(): Promise<void> {
  isTurnOver();
  return new Promise((resolve) => waiting.push(resolve));
}

function beginTurn(): void {
  // A slice that a socket has begun gets here in the same turn. A second one would double that turn.
  if (!isLateInTurn && isTurnOver()) {
    isLateInTurn = true;
    return void setImmediate(beginTurn);
  }
  endsAt = undefined;
  isLateInTurn = waiting.length > 0;
  releaseNext();
}

function releaseNext(): void {
  if (waiting.length === 0 || isTurnOver()) return;
  waiting.shift()?.();
  // A tick that a microtask asks for comes after all microtasks, so the clock is read after the step.
  queueMicrotask(() => nextTick(releaseNext));
}
