/**
 * Works through a list one by one, and takes more at a time only while the process has nothing else to do.
 *
 * All at once would hold the event loop, and the answers would delay the node's acks until others suspect it.
 * @module
 */
import { later } from "../../core/kernel/index.ts";
import type { Clock } from "../host/clock.ts";
import { noop } from "../noop.ts";

// A faster pace shortens the examination, and delays acks.
/** Members that `examine` tests concurrently. The other members wait. */
const MAX_AT_ONCE = 16;
/** Ms between the starts of two workers. If a start is late by half of that, the process is busy, and it is skipped. */
const STAGGER_MS = 100;
/** Workers beyond `MAX_AT_ONCE` help only while the process waits for the network, so their starts must be more punctual. */
const IDLE_LAG_MS = 10;
/** Members that `node.work` asks concurrently. The other members wait. */
const MAX_SURVEYED_AT_ONCE = 128;

/** A step that reads all members takes about 5 ms for a thousand. */
const MANY_MEMBERS = 128;

/** Whether steps that read all members need a turn of the event loop each. */
export function isLargeCluster({ memberCount }: { readonly memberCount: number }): boolean {
  return memberCount > MANY_MEMBERS;
}

/** Between steps that each read all members, so that pings are answered meanwhile. */
export function nextTurn(clock: Clock): Promise<void> {
  return new Promise((resolve) => clock.afterIo(resolve));
}

/** Enough workers that each asks at most `rounds` members, within the limit. */
export function workersFor(members: number, rounds: number): number {
  return Math.min(Math.max(MAX_AT_ONCE, Math.ceil(members / rounds)), MAX_SURVEYED_AT_ONCE);
}

/** @param maxWorkers an idle process starts them all within 1.6 s, one in each event-loop iteration at most */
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
      // It is awaited below, perhaps after it has failed.
      worker.catch(noop);
      workers.push(worker);
    }
    const next = later(clock.now(), staggerMs);
    if (workers.length === maxWorkers || waiting.length === 0) return;
    cancel = clock.wake(next, () => clock.afterIo(() => addWorker(next)));
  };
  addWorker(Infinity);
  try {
    // The list grows meanwhile.
    for (const worker of workers) await worker;
  } finally {
    waiting.length = 0;
    cancel?.();
  }
}
