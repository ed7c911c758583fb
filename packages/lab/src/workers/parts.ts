/**
 * Reports the progress of a running job, so that the remaining time can be estimated before the
 * first long job finishes.
 *
 *     job       for (…) { …; reportProgress((i + 1) / count); }      ends with reportProgress(0)
 *     thread    ─ message ─▶ pool ─▶ onPart(change)
 *
 * The sum of all changes is the sum of the completed fractions of the running jobs. With
 * `withSimulationProgress`, a simulation also reports the elapsed virtual time, and needs no
 * reporting code of its own.
 * @module
 */
import { hearPassage } from "hearsay/internal";
import type { Passage } from "hearsay/internal";
import { parentPort } from "node:worker_threads";
import { isWorkerThread } from "piscina";

/** The progress of simulations since the last message. */
export interface Simulated {
  /** The elapsed virtual time. */
  readonly ms: number;
  readonly rounds: number;
  /** A lower bound for the remaining real time of the job, or 0 if it is unknown. */
  readonly minLeftMs: number;
}

export type PartListener = (change: number, simulated?: Simulated) => void;

/** The message that a worker thread sends to the main thread. */
export interface PartMessage {
  readonly part: number;
  readonly simulated?: Simulated | undefined;
}

/**
 * The interval between two messages of a job. It matches the update interval of the progress line.
 */
const EVERY_MS = 200;

let reported = 0;
let reportedAt = 0;
let listener: PartListener | undefined;

/** Sets the listener for the progress of this thread's jobs. `undefined` removes the listener. */
export function receiveParts(next: PartListener | undefined): void {
  listener = next;
}

/**
 * @param share the completed fraction of the running job, in `0..1`; 0 when the job has finished
 */
export function reportProgress(share: number): void {
  const now = performance.now();
  const change = share - reported;
  if (change === 0 || (share !== 0 && now - reportedAt < EVERY_MS)) return;
  reported = share;
  reportedAt = now;
  send(change);
}

/** Runs a job, and reports the progress of its simulations. */
export function withSimulationProgress<T>(job: () => T): T {
  const stretch = new Stretch();
  let [ms, rounds] = [0, 0];
  let sentAt = performance.now();
  hearPassage((passage) => {
    ms += passage.ms;
    rounds += passage.rounds;
    const now = performance.now();
    const minLeftMs = stretch.leftMs(passage, now);
    if (now - sentAt < EVERY_MS) return;
    send(0, { ms, rounds, minLeftMs });
    [ms, rounds, sentAt] = [0, 0, now];
  });
  try {
    return job();
  } finally {
    hearPassage(undefined);
  }
}

/**
 * No estimate is given until a `Stretch` has run for this much real time, because earlier estimates
 * fluctuate.
 */
const FEW_MS = 2000;

/** One call of `World.run`, for which the virtual end time is known. */
class Stretch {
  #passedMs = 0;
  #endMs = -1;
  #from = { ms: 0, at: 0 };

  /** Estimates the real time until the call ends, from its speed so far. */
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
