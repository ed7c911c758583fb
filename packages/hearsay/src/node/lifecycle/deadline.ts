/**
 * The deadline of a node that closes. It limits every wait of the shutdown, also those of a `leave` or `stop` that began earlier.
 * @module
 */
import { later, NEVER, waitFor, LazyMap } from "../../core/kernel/index.ts";
import type { Instant, PendingWait, WaitDeadline } from "../../core/kernel/index.ts";
import type { Clock } from "../../runtime/host/clock.ts";
import { DEFAULT_CLOSE_TIMEOUT_MS } from "../../runtime/options/network-options.ts";

/**
 * When waits end at the latest, in ms after the call of `close`, so that a stuck phase leaves time
 * for the later phases. Another `closeTimeoutMs` scales all cutoffs. The default fits into the 10 s
 * after which `docker stop` kills a process.
 */
const CUTOFFS_MS = {
  slowHandlers: 1000,
  hooksInOrder: 4500,
  work: 5000,
  flush: 6000,
  laterWork: 6250,
  rings: 6500,
  intent: 6750,
  leave: 7000,
  lastMessages: 7250,
  lastWrites: 7500,
  snapshots: 7900,
  sockets: 8000,
} as const;

export type Cutoff = keyof typeof CUTOFFS_MS;

/** When a wait ends at the latest: whichever comes first. */
export interface Limit {
  /** Its own limit. */
  readonly at: Instant;
  /** The share of the time of `close` after which the next step must begin, 0 to 1. */
  readonly share: number;
}

export class Deadline {
  readonly #clock: Clock;
  readonly #waits = new LazyMap<PendingWait<boolean>, Limit>();
  #span: { readonly from: Instant; readonly ms: number } | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** The time that `close` has; `undefined` before it is called. */
  get timeoutMs(): number | undefined {
    return this.#span?.ms;
  }

  /** Whether the time of `close` can have ended a wait. In its first half, only a wait's own limit can. */
  get hasLimited(): boolean {
    return this.#span !== undefined && this.#clock.now() - this.#span.from >= this.#span.ms / 2;
  }

  /** The first call counts. */
  set(timeoutMs: number): void {
    this.#span ??= { from: this.#clock.now(), ms: timeoutMs };
    for (const [wait, limit] of this.#waits) wait.setDeadline(this.#deadlineOf(limit));
  }

  limit(cutoff: Cutoff, ownMs: number = Infinity): Limit {
    const share = CUTOFFS_MS[cutoff] / DEFAULT_CLOSE_TIMEOUT_MS;
    return { at: ownMs === Infinity ? NEVER : later(this.#clock.now(), ownMs), share };
  }

  leftMs(limit: Limit): number {
    return Math.max(0, this.#endOf(limit) - this.#clock.now());
  }

  /** Resolves with `true` when the promise does, and with `false` at the limit. */
  wait(promise: Promise<unknown>, limit: Limit): Promise<boolean> {
    return waitFor<boolean>(
      (wait) => {
        this.#waits.set(wait, limit);
        promise.then(() => wait.resolve(true), wait.reject);
        return () => this.#waits.delete(wait);
      },
      { deadline: this.#deadlineOf(limit) },
    );
  }

  /** Rejects all present waits. */
  interrupt(error: Error): void {
    for (const wait of this.#waits.keys()) wait.reject(error);
  }

  #deadlineOf(limit: Limit): WaitDeadline<boolean> {
    return { clock: this.#clock, at: this.#endOf(limit), onTimeout: () => false };
  }

  #endOf({ at, share }: Limit): Instant {
    const span = this.#span;
    const end = span === undefined ? at : Math.min(at, later(span.from, share * span.ms));
    return Math.max(end, this.#clock.now()) as Instant;
  }
}
