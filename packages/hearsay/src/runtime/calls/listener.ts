/**
 * Calls a listener of the program, and treats a rejection like an exception.
 * @module
 */
import type { TimeSlice } from "./time-slice.ts";

export function callListener<E>(
  listener: (event: E) => unknown,
  event: E,
  onError: (error: unknown, event: E) => void,
  slice?: TimeSlice,
): void {
  try {
    asPromise(listener(event))?.catch(async (error: unknown) => {
      // Yield if necessary, because reporting the error can trigger the listener again if the
      // program publishes its `trouble` events.
      await slice?.spend();
      onError(error, event);
    });
  } catch (error) {
    onError(error, event);
  }
}

/**
 * Returns `value` if it is a promise from any realm (Jest runs tests in a separate realm). Other
 * thenables are ignored, because calling `then` on a query builder runs its query.
 */
export function asPromise(value: unknown): Promise<unknown> | undefined {
  const promise = value as Promise<unknown> | undefined;
  return promise?.[Symbol.toStringTag] === "Promise" ? promise : undefined;
}
