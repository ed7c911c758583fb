/**
 * The clients' share of the event loop. HTTP and RPC together get one slice of each turn; probes and timers get the rest.
 *
 *     if (isTurnOver()) await nextTurn();     before each step of bounded work
 *     await nextTurn();                       the same, behind all steps that wait
 *
 * Steps that wait go on in the order in which they came. So a turn is as short with hundreds of clients as with one.
 * @module
 */
import { nextTick } from "node:process";
import { setImmediate } from "node:timers";

/**
 * Milliseconds of an event-loop iteration after which no further step for a client begins. A longer
 * time would serve more requests, but would delay probes.
 */
const MAX_SLICE_MS = 2;

/**
 * Waiting steps that run in one event-loop iteration. Further steps wait for the next iteration.
 * The limit applies when steps are too short for the clock to measure.
 */
export const MAX_STEPS_PER_TURN = 128;

/** The event loop is one for the process, and so is its slice. */
let endsAt: number | undefined;
/** Whether the slice began after this turn's reading of the sockets, so that the next slice is a whole turn away. */
let isLateInTurn = false;
let steps = 0;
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

/** For the step after a long one of the node. Its time is not in the slice, so timers and sockets come first. */
export async function laterTurn(): Promise<void> {
  await new Promise((resolve) => setImmediate(resolve));
  await nextTurn();
}

function beginTurn(): void {
  // A slice that a socket has begun gets here in the same turn. A second one would double that turn.
  if (!isLateInTurn && isTurnOver()) {
    isLateInTurn = true;
    return void setImmediate(beginTurn);
  }
  endsAt = undefined;
  steps = 0;
  isLateInTurn = waiting.length > 0;
  releaseNext();
}

function releaseNext(): void {
  if (waiting.length === 0 || isTurnOver() || steps++ === MAX_STEPS_PER_TURN) return;
  waiting.shift()?.();
  // A tick that a microtask asks for comes after all microtasks, so the clock is read after the step.
  queueMicrotask(() => nextTick(releaseNext));
}
