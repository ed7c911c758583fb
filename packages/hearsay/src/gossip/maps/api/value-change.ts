/**
 * Calls the function that the application passes to `map.update`, for in-memory and durable maps.
 * Only an asynchronous function gets a timer for its timeout, because most functions are
 * synchronous.
 * @module
 */

type Changed = Uint8Array | undefined;

/**
 * Computes the next value of a key. After concurrent writes, the function receives several values,
 * with the latest value first.
 */
export type ChangeValues = (values: readonly Uint8Array[]) => Changed | Promise<Changed>;

export type ChangeOutcome = { readonly value: Changed } | { readonly error: unknown };

/** @param inTime limits the wait for an asynchronous function */
export function callChange(
  change: ChangeValues,
  values: readonly Uint8Array[],
  inTime: (outcome: Promise<ChangeOutcome>) => Promise<ChangeOutcome>,
): ChangeOutcome | Promise<ChangeOutcome> {
  try {
    const changed = change(values);
    if (!(changed instanceof Promise)) return { value: changed };
    return inTime(
      changed.then(
        (value) => ({ value }),
        (error: unknown) => ({ error }),
      ),
    );
  } catch (error) {
    return { error };
  }
}

/** Like `Promise.resolve(value).then(next)`, but synchronous if there is nothing to wait for. */
export function andThen<T, R>(
  value: T | PromiseLike<T>,
  next: (value: T) => R | Promise<R>,
): R | Promise<R> {
  const isPending = typeof (value as Partial<PromiseLike<T>> | undefined)?.then === "function";
  return isPending ? Promise.resolve(value).then(next) : next(value as T);
}
