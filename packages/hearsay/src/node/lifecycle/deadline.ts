/**
 * The deadline of `close`. It limits every wait of the shutdown, including the waits of a `leave`
 * or `stop` that began earlier.
 * @module
 */
import { later, NEVER, waitFor, LazyMap } from "../../core/kernel/index.ts";
import type { Instant, PendingWait, WaitDeadline } from "../../core/kernel/index.ts";
import { afterInput } from "../../runtime/host/clock.ts";
import type { Clock } from "../../runtime/host/clock.ts";
import { DEFAULT_CLOSE_TIMEOUT_MS } from "../../runtime/options/network-options.ts";

/**
 * The latest times at which waits end, in ms after the call of `close`, so that a stuck phase
 * leaves time for the later phases. All cutoffs scale in proportion to `closeTimeoutMs`. The
 * default fits into the 10 s after which `docker stop` kills a process.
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

/** How often a waiting shutdown checks for a stall. A check that is this late has found one. */
const STALL_CHECK_MS = 50;

export type Cutoff = keyof typeof CUTOFFS_MS;

/** The two time limits of a wait, which ends at whichever comes first. */
export interface Limit {
  /** The wait's own deadline, on a clock that stops while the process is stalled. */
  readonly at: Instant;
  /** The fraction of the timeout of `close`, from 0 to 1, after which the next step must begin. */
  readonly share: number;
}

export class Deadline {
  /** Whether the timeout is only the default, so that a transfer in progress may exceed it. */
  mayPostpone = false;
  readonly #clock: Clock;
  readonly #waits = new LazyMap<PendingWait<boolean>, Limit>();
  #span: { readonly from: Instant; readonly ms: number } | undefined;
  #stalledMs = 0;
  #cancelCheck: (() => void) | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** The timeout of `close`, or `undefined` before `close` is called. */
  get timeoutMs(): number | undefined {
    return this.#span?.ms;
  }

  /**
   * Whether the timeout of `close` may have ended a wait. During the first half of that timeout, a
   * wait is assumed to have ended at its own deadline.
   */
  get hasLimited(): boolean {
    return this.#span !== undefined && this.#clock.now() - this.#span.from >= this.#span.ms / 2;
  }

  /**
   * How long the process was stalled during the waits. That time counts against the timeout of
   * `close`, but not against a wait's own deadline, which measures the other members.
   */
  get stalledMs(): number {
    return this.#stalledMs;
  }

  /** Starts the timeout of `close`. Only the first call has an effect. */
  set(timeoutMs: number, mayPostpone = false): void {
    if (this.#span === undefined) this.mayPostpone = mayPostpone;
    this.#span ??= { from: this.#clock.now(), ms: timeoutMs };
    this.#moveDeadlines();
  }

  /** Moves all cutoffs. */
  postpone(ms: number): void {
    this.#span &&= { ...this.#span, from: later(this.#span.from, ms) };
    this.#moveDeadlines();
  }

  limit(cutoff: Cutoff, ownMs: number = Infinity): Limit {
    const share = CUTOFFS_MS[cutoff] / DEFAULT_CLOSE_TIMEOUT_MS;
    const at = ownMs === Infinity ? NEVER : later(this.#clock.now(), ownMs - this.#stalledMs);
    return { at, share };
  }

  leftMs(limit: Limit): number {
    return Math.max(0, this.#endOf(limit) - this.#clock.now());
  }

  /** Resolves with `true` when `promise` resolves, or with `false` when the limit is reached. */
  wait(promise: Promise<unknown>, limit: Limit): Promise<boolean> {
    return waitFor<boolean>(
      (wait) => {
        this.#waits.set(wait, limit);
        promise.then(() => wait.resolve(true), wait.reject);
        if (this.#waits.size === 1) this.#checkForStall();
        return () => {
          this.#waits.delete(wait);
          if (this.#waits.size === 0) this.#cancelCheck?.();
        };
      },
      { deadline: this.#deadlineOf(limit) },
    );
  }

  /** Rejects all pending waits. */
  interrupt(error: Error): void {
    for (const wait of this.#waits.keys()) wait.reject(error);
  }

  #checkForStall(): void {
    const at = later(this.#clock.now(), STALL_CHECK_MS);
    this.#cancelCheck = this.#clock.wake(at, () => {
      const lateMs = this.#clock.now() - at;
      this.#checkForStall();
      if (lateMs < STALL_CHECK_MS) return;
      this.#stalledMs += lateMs;
      this.#moveDeadlines();
    });
  }

  #moveDeadlines(): void {
    for (const [wait, limit] of this.#waits) wait.setDeadline(this.#deadlineOf(limit));
  }

  #deadlineOf(limit: Limit): WaitDeadline<boolean> {
    return { clock: afterInput(this.#clock), at: this.#endOf(limit), onTimeout: () => false };
  }

  #endOf({ at, share }: Limit): Instant {
    const span = this.#span;
    const cutoff = span === undefined ? NEVER : later(span.from, share * span.ms);
    return Math.max(Math.min(at + this.#stalledMs, cutoff), this.#clock.now()) as Instant;
  }
}
