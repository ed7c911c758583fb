/**
 * How far a running job is, so that the time left is known before the first long job ends.
 *
 *     job       for (…) { …; reportProgress((i + 1) / count); }      ends with reportProgress(0)
 *     thread    ─ message ─▶ pool ─▶ onPart(change)            the sum of all changes: the parts of jobs that run
 *
 * A simulation also reports the virtual time that has passed, without code of its own:
 * `withSimulationProgress`.
 * @module
 */
import { hearPassage } from "hearsay/sim";
import type { Passage } from "hearsay/sim";
import { parentPort } from "node:worker_threads";
import { isWorkerThread } from "piscina";

/** What simulations have done since the last message. */
export interface Simulated {
  /** Virtual time. */
  readonly ms: number;
  readonly rounds: number;
  /** Real ms that the job will take at least; 0 if that is not known. */
  readonly leastLeftMs: number;
}

export type PartListener = (change: number, simulated?: Simulated) => void;

/** What a thread sends to the first one. */
export interface PartMessage {
  readonly part: number;
  readonly simulated?: Simulated | undefined;
}

/** Time between two messages of a job, ms. As often as the progress line changes. */
const EVERY_MS = 200;

let reported = 0;
let reportedAt = 0;
let listener: PartListener | undefined;

/** Listens to the jobs of this thread; `undefined` ends that. */
export function hearParts(next: PartListener | undefined): void {
  listener = next;
}

/** @param share of the running job that is done, in `0..1`; 0 when it has ended */
export function reportProgress(share: number): void {
  const now = performance.now();
  const change = share - reported;
  if (change === 0 || (share !== 0 && now - reportedAt < EVERY_MS)) return;
  reported = share;
  reportedAt = now;
  send(change);
}

/** Runs a job, and reports how far its simulations are. */
export function withSimulationProgress<T>(job: () => T): T {
  const stretch = new Stretch();
  let [ms, rounds] = [0, 0];
  let sentAt = performance.now();
  hearPassage((passage) => {
    ms += passage.ms;
    rounds += passage.rounds;
    const now = performance.now();
    const leastLeftMs = stretch.leftMs(passage, now);
    if (now - sentAt < EVERY_MS) return;
    send(0, { ms, rounds, leastLeftMs });
    [ms, rounds, sentAt] = [0, 0, now];
  });
  try {
    return job();
  } finally {
    hearPassage(undefined);
  }
}

/** Real ms of a stretch before which there is no estimate. Earlier estimates jump. */
const FEW_MS = 2000;

/** One call of `World.run`, whose end is known. */
class Stretch {
  #passedMs = 0;
  #endMs = -1;
  #from = { ms: 0, at: 0 };

  /** The real time until its end, as fast as it went so far. */
  leftMs({ ms, aheadMs }: Passage, now: number): number {
    this.#passedMs += ms;
    const endMs = this.#passedMs + aheadMs;
    if (Math.abs(endMs - this.#endMs) > 1) {
      this.#endMs = endMs;
      this.#from = { ms: this.#passedMs, at: now };
    }
    const { ms: fromMs, at } = this.#from;
    if (now - at < FEW_MS || this.#passedMs === fromMs) return 0;
    return ((now - at) / (this.#passedMs - fromMs)) * aheadMs;
  }
}

function send(part: number, simulated?: Simulated): void {
  if (listener !== undefined) listener(part, simulated);
  else if (isWorkerThread) {
    parentPort?.postMessage({ part, simulated } satisfies PartMessage, []);
  }
}
