/**
 * Helpers for waiting with a deadline and an `AbortSignal`. All such waits use `waitFor`, except
 * those of map writes and requests, which share timers because one timer per call would cost too
 * much.
 * @module
 */
import { LazySet } from "./lazy-collections.ts";
import { checkOptions } from "./call-options.ts";
import { optionError } from "./errors.ts";
import type { Instant } from "./time.ts";

/** The part of `AbortSignal` that hearsay uses. Any `AbortSignal` satisfies it. */
export interface AbortSignalLike {
  /** Whether the signal has been aborted. */
  readonly aborted: boolean;
  /** The value with which an aborted call rejects. */
  readonly reason?: unknown;
  /** Adds a listener that is called when the signal aborts. */
  addEventListener(type: "abort", listener: () => void): void;
  /** Removes the listener. */
  removeEventListener(type: "abort", listener: () => void): void;
}

/** Options of calls that wait. */
export interface AbortOptions {
  /** Ends the wait: the promise rejects with the signal's `reason`. @default none */
  readonly signal?: AbortSignalLike | undefined;
}

/** The functions that end a wait. Only the first call has an effect. */
export interface Waiter<T> {
  readonly resolve: (value: T) => void;
  readonly reject: (error: unknown) => void;
}

/** A wait that has begun. */
export interface PendingWait<T> extends Waiter<T> {
  /** Replaces the deadline. It has no effect after the wait has ended. */
  setDeadline(deadline: WaitDeadline<T>): void;
}

/** When a wait times out, and with which result. */
export interface WaitDeadline<T> {
  readonly clock: { wake(at: Instant, callback: () => void): () => void };
  /** The time at which the wait times out. With `NEVER`, no timer is set. */
  readonly at: Instant;
  /** The result of a wait that has timed out. Throw to reject the wait. */
  readonly onTimeout: () => T;
}

export interface WaitLimits<T> extends AbortOptions {
  readonly deadline?: WaitDeadline<T> | undefined;
}

/**
 * Waits until `start` settles its waiter, the signal aborts, or the deadline passes. `start` may
 * return a cleanup function, which runs regardless of how the wait ends. If the signal has already
 * aborted, `start` is not called.
 */
export function waitFor<T>(
  start: (wait: PendingWait<T>) => (() => void) | void,
  limits: WaitLimits<T> = {},
): Promise<T> {
  return new Promise<T>((resolve, reject) => {
    const { signal, deadline } = checkOptions(limits);
    checkSignal(signal);
    if (signal?.aborted) throw signal.reason;
    const wait = new Wait(resolve, reject, signal);
    if (deadline !== undefined) wait.setDeadline(deadline);
    wait.begin(start);
  });
}

class Wait<T> implements PendingWait<T> {
  readonly resolve: (value: T) => void;
  readonly reject: (error: unknown) => void;
  readonly #signal: AbortSignalLike | undefined;
  readonly #abort = (): void => this.reject(this.#signal?.reason);
  #isFinished = false;
  #cancelTimer: (() => void) | undefined;
  #cleanUp: (() => void) | void = undefined;

  constructor(
    resolve: (value: T) => void,
    reject: (error: unknown) => void,
    signal: AbortSignalLike | undefined,
  ) {
    this.resolve = (value) => (this.#end(), resolve(value));
    this.reject = (error) => (this.#end(), reject(error));
    this.#signal = signal;
    signal?.addEventListener("abort", this.#abort);
  }

  begin(start: (wait: PendingWait<T>) => (() => void) | void): void {
    try {
      this.#cleanUp = start(this);
      if (this.#isFinished) this.#cleanUp?.();
    } catch (error) {
      this.reject(error);
    }
  }

  setDeadline(deadline: WaitDeadline<T>): void {
    if (this.#isFinished) return;
    this.#cancelTimer?.();
    this.#cancelTimer = undefined;
    if (deadline.at === Infinity) return;
    this.#cancelTimer = deadline.clock.wake(deadline.at, () => {
      try {
        this.resolve(deadline.onTimeout());
      } catch (error) {
        this.reject(error);
      }
    });
  }

  #end(): void {
    if (this.#isFinished) return;
    this.#isFinished = true;
    this.#cancelTimer?.();
    this.#signal?.removeEventListener("abort", this.#abort);
    this.#cleanUp?.();
  }
}

/** Settles as `promise` does, unless the signal aborts or the deadline passes first. */
export function within<T>(promise: Promise<T>, options: WaitLimits<T>): Promise<T> {
  if (options.signal === undefined && options.deadline === undefined) return promise;
  // Prevent an unhandled rejection, because no other handler is attached to the promise if the
  // signal has already aborted.
  promise.catch(() => {});
  return waitFor<T>(({ resolve, reject }) => void promise.then(resolve, reject), options);
}

/** Settles as `promise` does, or rejects with the reason of the signal if that comes first. */
export function untilAborted<T>(promise: Promise<T>, { signal }: AbortOptions): Promise<T> {
  return within(promise, { signal });
}

/**
 * Makes an abortable call. If the signal has already aborted, nothing is called.
 * @throws HearsayError `ERR_OPTION` if `options` is not an object, or `signal` is not an
 * `AbortSignal`
 */
export function abortable<T>(call: () => Promise<T>, options: AbortOptions): Promise<T> {
  try {
    checkOptions(options);
  } catch (error) {
    return Promise.reject(error);
  }
  const { signal } = options;
  return signal === undefined ? call() : unlessAborted(call, signal);
}

async function unlessAborted<T>(call: () => Promise<T>, signal: AbortSignalLike): Promise<T> {
  checkSignal(signal);
  if (signal.aborted) throw signal.reason;
  return within(call(), { signal });
}

/** Callers that wait for the next occurrence of an event. */
export class Waiters<T = void> {
  readonly #waiting = new LazySet<Waiter<T>>();

  /** The number of waiting callers. */
  get size(): number {
    return this.#waiting.size;
  }

  /** Waits for the next `resolve` or `reject`. */
  wait(options?: WaitLimits<T>): Promise<T> {
    return waitFor((waiter) => {
      this.#waiting.add(waiter);
      return () => this.#waiting.delete(waiter);
    }, options);
  }

  /** Resolves all current waits. */
  resolve(value: T): void {
    for (const waiter of this.#waiting) waiter.resolve(value);
  }

  /** Rejects all current waits. */
  reject(error: unknown): void {
    for (const waiter of this.#waiting) waiter.reject(error);
  }
}

/** An event that occurs once. The first outcome also settles all later waits. */
export class Latch extends Waiters {
  #outcome: ((waiter: Waiter<void>) => void) | undefined;

  get isSettled(): boolean {
    return this.#outcome !== undefined;
  }

  override wait(options?: WaitLimits<void>): Promise<void> {
    return this.#outcome === undefined ? super.wait(options) : waitFor(this.#outcome, options);
  }

  override resolve(): void {
    this.#outcome ??= ({ resolve }) => resolve();
    super.resolve();
  }

  override reject(error: unknown): void {
    this.#outcome ??= ({ reject }) => reject(error);
    super.reject(error);
  }
}

/** @throws HearsayError `ERR_OPTION` */
export function checkSignal(signal: AbortSignalLike | undefined): void {
  if (signal === undefined || typeof signal?.addEventListener === "function") return;
  throw optionError("signal", "an AbortSignal", signal);
}
