/**
 * Processes a list one item at a time, and increases the concurrency only while the process is
 * otherwise idle.
 *
 * Processing all items at once would block the event loop, and the responses would delay the node's
 * acks until other members suspect it.
 * @module
 */
import { later } from "../../core/kernel/index.ts";
import type { Clock } from "../host/clock.ts";
import { noop } from "../noop.ts";

// Higher concurrency shortens the examination, but delays acks.
/** The number of members that `examine` tests concurrently. The other members wait. */
const MAX_AT_ONCE = 16;
/**
 * The time between the starts of two workers. If a start is late by half of this time, the process
 * is busy, and that worker is not started.
 */
const STAGGER_MS = 100;
/**
 * Workers beyond `MAX_AT_ONCE` help only while the process is waiting for the network, so they
 * start only if the timer lag is below this stricter limit.
 */
const IDLE_LAG_MS = 10;
/** The number of members that `node.work` queries concurrently. The other members wait. */
const MAX_SURVEYED_AT_ONCE = 128;

/**
 * A cluster with more members counts as large. A step that reads all members takes about 5 ms for a
 * thousand members.
 */
const MANY_MEMBERS = 128;

/** Whether each step that reads all members needs its own event-loop iteration. */
export function isLargeCluster({ memberCount }: { readonly memberCount: number }): boolean {
  return memberCount > MANY_MEMBERS;
}

/**
 * Waits for the next event-loop iteration. Call it between steps that each read all members, so
 * that the node answers pings in between.
 */
export function nextTurn(clock: Clock): Promise<void> {
  return new Promise((resolve) => clock.afterIo(resolve));
}

/**
 * Returns the number of workers needed so that each worker queries at most `rounds` members,
 * clamped to the range from `MAX_AT_ONCE` to `MAX_SURVEYED_AT_ONCE`.
 */
export function workersFor(members: number, rounds: number): number {
  return Math.min(Math.max(MAX_AT_ONCE, Math.ceil(members / rounds)), MAX_SURVEYED_AT_ONCE);
}

/**
 * @param maxWorkers an idle process starts this many workers within 1.6 s, at most one per
 * event-loop iteration
 */
export async function paced<T>(
  all: readonly T[],
  clock: Clock,
  act: (one: T) => Promise<void>,
  maxWorkers: number = MAX_AT_ONCE,
): Promise<void> {
  const staggerMs = Math.floor((STAGGER_MS * MAX_AT_ONCE) / maxWorkers);
  const waiting = [...all];
  const workers: Promise<void>[] = [];
  let cancel: (() => void) | undefined;
  const work = async (): Promise<void> => {
    for (let one = waiting.shift(); one !== undefined; one = waiting.shift()) await act(one);
  };
  const addWorker = (due: number): void => {
    const allowedLagMs = workers.length < MAX_AT_ONCE ? STAGGER_MS / 2 : IDLE_LAG_MS;
    if (clock.now() - due < allowedLagMs) {
      const worker = work();
      // The worker is awaited below, but may fail before then.
      worker.catch(noop);
      workers.push(worker);
    }
    const next = later(clock.now(), staggerMs);
    if (workers.length === maxWorkers || waiting.length === 0) return;
    cancel = clock.wake(next, () => clock.afterIo(() => addWorker(next)));
  };
  addWorker(Infinity);
  try {
    // More workers are added to the array while this loop waits.
    for (const worker of workers) await worker;
  } finally {
    waiting.length = 0;
    cancel?.();
  }
}
