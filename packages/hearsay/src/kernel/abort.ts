/**
 * Waits that the caller can abort with an `AbortSignal`.
 * @module
 */
import { optionError } from "./errors.ts";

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

/**
 * Makes an abortable call. If the signal is already aborted, nothing is called.
 * @throws HearsayError `ERR_OPTION` if `signal` is not an `AbortSignal`
 */
export function abortable<T>(call: () => Promise<T>, { signal }: AbortOptions): Promise<T> {
  return signal === undefined ? call() : unlessAborted(call, signal);
}

async function unlessAborted<T>(call: () => Promise<T>, signal: AbortSignalLike): Promise<T> {
  checkSignal(signal);
  if (signal.aborted) throw signal.reason;
  return untilAborted(call(), { signal });
}

/** @throws HearsayError `ERR_OPTION` */
export function checkSignal(signal: AbortSignalLike | undefined): void {
  if (signal === undefined || typeof signal?.addEventListener === "function") return;
  throw optionError("signal", "an AbortSignal", signal);
}

/** Settles as `promise` does, or rejects with the reason of the signal if that comes first. */
export function untilAborted<T>(promise: Promise<T>, { signal }: AbortOptions): Promise<T> {
  if (signal === undefined) return promise;
  return new Promise<T>((resolve, reject) => {
    checkSignal(signal);
    const abort = (): void => reject(signal.reason as Error);
    if (signal.aborted) {
      // The caller no longer waits for the result.
      promise.catch(() => {});
      return abort();
    }
    signal.addEventListener("abort", abort);
    promise.then(resolve, reject).finally(() => signal.removeEventListener("abort", abort));
  });
}
