/**
 * Limits the clients' share of the event loop. HTTP and RPC clients together get one time slice in
 * each event-loop iteration. Probes and timers get the rest.
 *
 *     if (isTurnOver()) await nextTurn();     call before each step of bounded work
 *     await nextTurn();                       the same, but queues behind all waiting steps
 *
 * Waiting steps resume in the order in which they were queued. An iteration is therefore as short
 * with hundreds of clients as with one.
 * @module
 */
import { nextTick } from "node:process";
import { setImmediate } from "node:timers";

/**
 * The maximum time, in milliseconds, of an event-loop iteration after which no further step for a
 * client begins. A longer time would serve more requests, but would delay probes.
 */
const MAX_SLICE_MS = 2;

/**
 * The maximum number of waiting steps that run in one event-loop iteration. Further steps wait for
 * the next iteration. The limit applies when steps are too short for the clock to measure.
 */
export const MAX_STEPS_PER_TURN = 128;

/**
 * The time at which the current slice ends. The process has one event loop, so the slice is global
 * too.
 */
let endsAt: number | undefined;
/**
 * Whether the slice began after this iteration polled the sockets, so that the next slice is a
 * whole iteration away.
 */
let isLateInTurn = false;
let steps = 0;
const waiting: (() => void)[] = [];

/**
 * Returns whether the next step must wait. The first call in an event-loop iteration starts the
 * slice.
 */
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

/**
 * Waits for a later event-loop iteration. Use it after a long operation of the node: that time is
 * not counted in the slice, so timers and sockets must run first.
 */
export async function laterTurn(): Promise<void> {
  await new Promise((resolve) => setImmediate(resolve));
  await nextTurn();
}

function beginTurn(): void {
  // A slice that began in a socket callback reaches this point in the same iteration. Starting a
  // second slice here would double the length of that iteration.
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
  // A `nextTick` callback that a microtask schedules runs after all microtasks, so the clock is
  // read after the step has run.
  queueMicrotask(() => nextTick(releaseNext));
}
