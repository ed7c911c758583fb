/**
 * Converts promises to the callbacks that both session frameworks expect.
 * @module
 */
import { realTime } from "hearsay/node";

/** Gets an error, or `null` and the result. */
export type Callback<Result = void> = (error: unknown, result?: Result) => void;

/** The callback runs outside the promise: what it throws is an exception of the application, and does not call it again. */
export function callBack<Result>(result: Promise<Result>, callback?: Callback<Result>): void {
  if (callback === undefined)
    return void result.catch((error: Error) => process.emitWarning(error));
  result.then(
    (value) => realTime.nextTick(() => callback(null, value)),
    (error: unknown) => realTime.nextTick(() => callback(error)),
  );
}
