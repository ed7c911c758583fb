/**
 * Adds the frames of the awaiting caller to the error of a failed call. Most errors are created in the callback of a timer or
 * a socket, whose stack does not say which call failed.
 * @module
 */
import { HearsayError } from "../../core/kernel/index.ts";
import { asPromise } from "./listener.ts";

/** The stacks that errors had before their first caller got them. */
const originalStacks = new WeakMap<Error, string>();
const thrownByProgram = new WeakSet<Error>();

/** Calls the function of `lock` or `update`. If the function fails, its call rejects with the same error, unchanged. */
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

/** Call it after an `await`, where the engine lists the awaiting functions. Further callers that share the error get copies. */
export function withCallerFrames(error: unknown): unknown {
  if (!(error instanceof HearsayError) || thrownByProgram.has(error)) return error;
  const original = originalStacks.get(error) ?? error.stack;
  const current = new Error().stack;
  if (typeof original !== "string" || typeof current !== "string") return error;
  const own = originalStacks.has(error) ? copyOf(error) : error;
  originalStacks.set(own, original);
  // The first lines are the heading, this function and the boundary.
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
  // `Object.create` would not make a native error, which loggers test for.
  const copy = Object.setPrototypeOf(new Error(), Object.getPrototypeOf(error)) as Error;
  return Object.defineProperties(copy, fields);
}
