/**
 * Lets the same code run either synchronously or asynchronously.
 *
 * A scenario returns its report synchronously, whereas a trial of a program returns a promise. The
 * runner and the shrinker are generators that yield such results where an async function would
 * await them.
 * @module
 */

export type Steps<Result = void> = Generator<unknown, Result, unknown>;

/** `yield* awaited(x)` is the equivalent of `await x`. */
export function* awaited<T>(value: T | Promise<T>): Steps<T> {
  return (yield value) as T;
}

/** Runs steps that yield no promises. */
export function runSync<Result>(steps: Steps<Result>): Result {
  let step = steps.next();
  while (step.done !== true) step = steps.next(step.value);
  return step.value;
}

export async function runAsync<Result>(steps: Steps<Result>): Promise<Result> {
  let step = steps.next();
  while (step.done !== true) {
    step = await Promise.resolve(step.value).then(
      (value) => steps.next(value),
      (error: unknown) => steps.throw(error),
    );
  }
  return step.value;
}
