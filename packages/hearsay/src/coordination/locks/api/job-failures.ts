/**
 * Counts the failed runs of a job on this node, and decides whether the job is failing.
 * @module
 */
import { describeThrown, MINUTE_MS } from "../../../core/kernel/index.ts";
import type { Clock } from "../../../runtime/host/clock.ts";

/** The last error that the function of a job has thrown on one member. */
export interface JobFailure {
  /** Whether the job has failed at least three times in a row, and has not recovered or moved. */
  readonly isFailing: boolean;
  /** The number of consecutive failures, up to and including this error. */
  readonly count: number;
  /** The error's message, truncated to 500 characters. */
  readonly message: string;
  /** Milliseconds since the error. */
  readonly agoMs: number;
}

const FAILING_COUNT = 3;
/**
 * The maximum number of characters in a job's last error that a node keeps. The `trouble` event has
 * the whole error.
 */
const MAX_JOB_ERROR_CHARS = 500;
/**
 * A job has recovered when a run lasts twice as long as the last failed run, within these bounds.
 * A fixed minute would miss a job that always fails after a long connection timeout.
 */
const SHORTEST_RECOVERY_MS = MINUTE_MS;
const LONGEST_RECOVERY_MS = 10 * MINUTE_MS;

export class JobFailures {
  readonly #clock: Clock;
  #last: { count: number; message: string; at: number; ranMs: number } | undefined;
  #startedAt = 0;
  #recoversAt = -Infinity;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get last(): JobFailure | undefined {
    if (this.#last === undefined) return undefined;
    const { count, message, at } = this.#last;
    const now = this.#clock.now();
    const isFailing = count >= FAILING_COUNT && now < this.#recoversAt;
    return { isFailing, count, message, agoMs: Math.round(now - at) };
  }

  started(): void {
    this.#startedAt = this.#clock.now();
    const wantedMs = Math.max(SHORTEST_RECOVERY_MS, 2 * (this.#last?.ranMs ?? 0));
    const at = this.#startedAt + Math.min(wantedMs, LONGEST_RECOVERY_MS);
    this.#recoversAt = Math.min(this.#recoversAt, at);
  }

  threw(error: unknown): void {
    const at = this.#clock.now();
    const before = at < this.#recoversAt ? (this.#last?.count ?? 0) : 0;
    const { message, code, name } = describeThrown(error);
    // The AggregateError of a refused connection has a code, but an empty message.
    const text = (message || String(code ?? name ?? "")).slice(0, MAX_JOB_ERROR_CHARS);
    this.#last = { count: before + 1, message: text, at, ranMs: at - this.#startedAt };
    this.#recoversAt = Infinity;
  }

  /**
   * Resets the count of consecutive failures, because the function has returned or the job has left
   * this node. The last error is kept.
   */
  endSeries(): void {
    this.#recoversAt = -Infinity;
  }
}
