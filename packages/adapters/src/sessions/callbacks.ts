/**
 * Converts promises to the callbacks that both session frameworks expect.
 * @module
 */
import { realTime } from "hearsay/internal";

/** A callback that receives an error, or `null` and the result. */
export type Callback<Result = void> = (error: unknown, result?: Result) => void;

/**
 * Passes the outcome of a promise to a callback. The callback runs outside the promise chain, so an
 * error that it throws becomes an uncaught exception instead of causing a second call.
 */
export function callBack<Result>(result: Promise<Result>, callback?: Callback<Result>): void {
  if (callback === undefined)
    return void result.catch((error: Error) => process.emitWarning(error));
  result.then(
    (value) => realTime.nextTick(() => callback(null, value)),
    (error: unknown) => realTime.nextTick(() => callback(error)),
  );
}
