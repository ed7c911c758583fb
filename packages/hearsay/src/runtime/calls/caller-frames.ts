/**
 * Adds the frames of the awaiting caller to the error of a failed call. Most errors are created in
 * the callback of a timer or a socket, whose stack does not say which call failed.
 * @module
 */
import { HearsayError } from "../../core/kernel/index.ts";
import { asPromise } from "./listener.ts";

/** The stack that each error had before the frames of its first caller were added. */
const originalStacks = new WeakMap<Error, string>();
const thrownByProgram = new WeakSet<Error>();

/**
 * Calls the function that the program passed to `lock` or `update`. If the function fails, its
 * error is marked, so that `lock` or `update` rejects with that error unchanged.
 */
export function callOwn<A, R>(fn: (argument: A) => R, argument: A): R {
  try {
    const result = fn(argument);
    asPromise(result)?.catch(markAsOwn);
    return result;
  } catch (error) {
    markAsOwn(error);
    throw error;
  }
}

/**
 * Appends the caller's frames to the stack of an error. Call this function after an `await`, where
 * the engine's stack trace lists the awaiting functions. If several callers share an error, all but
 * the first get a copy.
 */
export function withCallerFrames(error: unknown): unknown {
  if (!(error instanceof HearsayError) || thrownByProgram.has(error)) return error;
  const original = originalStacks.get(error) ?? error.stack;
  const current = new Error().stack;
  if (typeof original !== "string" || typeof current !== "string") return error;
  const own = originalStacks.has(error) ? copyOf(error) : error;
  originalStacks.set(own, original);
  // Skip the heading, the frame of this function and the frame of `Calls`.
  const frames = current
    .split("\n")
    .slice(3)
    .filter((frame) => !original.includes(frame));
  Reflect.set(own, "stack", [original, ...frames].join("\n"));
  return own;
}

function markAsOwn(error: unknown): void {
  if (error instanceof HearsayError) thrownByProgram.add(error);
}

function copyOf(error: Error): Error {
  const { stack: _, ...fields } = Object.getOwnPropertyDescriptors(error);
  // `Object.create` would not create a native error, and loggers check for native errors.
  const copy = Object.setPrototypeOf(new Error(), Object.getPrototypeOf(error)) as Error;
  return Object.defineProperties(copy, fields);
}
