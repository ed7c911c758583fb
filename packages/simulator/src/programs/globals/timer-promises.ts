/**
 * Implements `node:timers/promises` and `AbortSignal.timeout` with the timers of a simulated
 * process.
 * @module
 */
import { host } from "./host.ts";
import type { Timers } from "./timers.ts";

export interface TimerOptions {
  readonly signal?: AbortSignal | undefined;
}

export function timeout<T>(
  timers: Timers,
  ms: unknown,
  value: T,
  options?: TimerOptions,
): Promise<T> {
  return wait((fire) => timers.setTimeout(fire, ms), value, options);
}

export function immediate<T>(timers: Timers, value: T, options?: TimerOptions): Promise<T> {
  return wait((fire) => timers.setImmediate(fire), value, options);
}

/** As in Node.js, the iterator also yields the ticks that a slow consumer has missed. */
export async function* interval<T>(
  timers: Timers,
  ms: unknown,
  value: T,
  { signal }: TimerOptions = {},
): AsyncGenerator<T, never> {
  let ticks = 0;
  let wake: (() => void) | undefined;
  const timer = timers.setInterval(() => {
    ticks++;
    wake?.();
  }, ms);
  const abort = (): void => {
    timer.close();
    wake?.();
  };
  signal?.addEventListener("abort", abort);
  try {
    for (;;) {
      for (; ticks > 0; ticks--) yield value;
      if (signal?.aborted) throw abortError(signal);
      await new Promise<void>((resolve) => (wake = resolve));
    }
  } finally {
    timer.close();
    signal?.removeEventListener("abort", abort);
  }
}

export function timeoutSignal(timers: Timers, ms: unknown): AbortSignal {
  const controller = new AbortController();
  const message = "The operation was aborted due to timeout";
  timers.setTimeout(() => controller.abort(new host.DOMException(message, "TimeoutError")), ms);
  return controller.signal;
}

function wait<T>(
  start: (fire: () => void) => { close(): unknown },
  value: T,
  { signal }: TimerOptions = {},
): Promise<T> {
  if (signal?.aborted) return Promise.reject(abortError(signal));
  return new Promise((resolve, reject) => {
    const abort = (): void => {
      timer.close();
      reject(abortError(signal));
    };
    const timer = start(() => {
      signal?.removeEventListener("abort", abort);
      resolve(value);
    });
    signal?.addEventListener("abort", abort, { once: true });
  });
}

function abortError(signal: AbortSignal | undefined): Error {
  const error = new Error("The operation was aborted", { cause: signal?.reason });
  return Object.assign(error, { name: "AbortError", code: "ABORT_ERR" });
}
