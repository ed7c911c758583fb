/**
 * Waiting with a deadline and an `AbortSignal`. Every such wait in the library goes through `waitFor`.
 * @module
 */
import { optionError } from "./errors.ts";
import type { Instant } from "./time.ts";

/** What the library needs of an `AbortSignal`, which fits as it is. */
export interface AbortSignalLike {
  /** Whether the caller no longer waits. */
  readonly aborted: boolean;
  /** What the promise rejects with then. */
  readonly reason?: unknown;
  /** Calls back when the caller no longer waits. */
  addEventListener(type: "abort", listener: () => void): void;
  /** Removes the listener. */
  removeEventListener(type: "abort", listener: () => void): void;
}

/** Options of calls that wait. */
export interface AbortOptions {
  /** Ends the wait: the promise rejects with the signal's `reason`. @default none */
  readonly signal?: AbortSignalLike | undefined;
}

/** Ends a wait. Only the first call counts. */
export interface Waiter<T> {
  readonly resolve: (value: T) => void;
  readonly reject: (error: unknown) => void;
}

/** When a wait times out, and with which result. */
export interface WaitDeadline<T> {
  readonly clock: { wake(at: Instant, callback: () => void): () => void };
  /** `NEVER` sets no timer. */
  readonly at: Instant;
  /** The result of a wait that has timed out. Throw to reject the wait. */
  readonly onTimeout: () => T;
}

export interface WaitLimits<T> extends AbortOptions {
  readonly deadline?: WaitDeadline<T> | undefined;
}

/**
 * Waits until `start` settles its waiter, the signal aborts, or the deadline passes. `start` may
 * return a function that cleans up, which runs however the wait ends. If the signal has already
 * aborted, `start` is not called.
 */
export function waitFor<T>(
  start: (waiter: Waiter<T>) => (() => void) | void,
  { signal, deadline }: WaitLimits<T> = {},
): Promise<T> {
  return new Promise<T>((resolve, reject) => {
    checkSignal(signal);
    if (signal?.aborted) throw signal.reason;
    let isOver = false;
    let cancelTimer: (() => void) | undefined;
    let cleanUp: (() => void) | void;
    const end = (): void => {
      if (isOver) return;
      isOver = true;
      cancelTimer?.();
      signal?.removeEventListener("abort", abort);
      cleanUp?.();
    };
    const waiter: Waiter<T> = {
      resolve: (value) => (end(), resolve(value)),
      reject: (error) => (end(), reject(error as Error)),
    };
    const abort = (): void => waiter.reject(signal?.reason);
    signal?.addEventListener("abort", abort);
    if (deadline !== undefined && deadline.at !== Infinity) {
      cancelTimer = deadline.clock.wake(deadline.at, () => {
        try {
          waiter.resolve(deadline.onTimeout());
        } catch (error) {
          waiter.reject(error);
        }
      });
    }
    try {
      cleanUp = start(waiter);
      if (isOver) cleanUp?.();
    } catch (error) {
      waiter.reject(error);
    }
  });
}

/** Settles as `promise` does, unless the signal aborts or the deadline passes first. */
export function within<T>(promise: Promise<T>, options: WaitLimits<T>): Promise<T> {
  if (options.signal === undefined && options.deadline === undefined) return promise;
  // V8 follows `race` and `finally` in async stack traces, which `close()` uses to find its caller.
  let cancel: Waiter<T>["reject"] | undefined;
  const limit = waitFor<T>(({ reject }) => void (cancel = reject), options);
  return Promise.race([limit, promise]).finally(() => cancel?.(undefined));
}

/** Settles as `promise` does, or rejects with the reason of the signal if that comes first. */
export function untilAborted<T>(promise: Promise<T>, { signal }: AbortOptions): Promise<T> {
  return within(promise, { signal });
}

/**
 * Makes an abortable call. If the signal has already aborted, nothing is called.
 * @throws HearsayError `ERR_OPTION` if `signal` is not an `AbortSignal`
 */
export function abortable<T>(call: () => Promise<T>, { signal }: AbortOptions): Promise<T> {
  return signal === undefined ? call() : unlessAborted(call, signal);
}

async function unlessAborted<T>(call: () => Promise<T>, signal: AbortSignalLike): Promise<T> {
  checkSignal(signal);
  if (signal.aborted) throw signal.reason;
  return within(call(), { signal });
}

/** Callers that wait for the next occurrence of an event. */
export class Waiters<T = void> {
  readonly #waiting = new Set<Waiter<T>>();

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
