/**
 * Tracks which simulated process is running, so that a node can tell the calls of its program from
 * the calls of the test. The globals have a separate context (globals/virtual-globals.ts), because a
 * node's methods use the node's globals even if the test calls them.
 * @module
 */
import { findBuiltin } from "./globals/host.ts";
import type { ContextStorage } from "./globals/host.ts";

interface Process {
  readonly isEnded: boolean;
}

let storage: ContextStorage<Process> | undefined;

/** The running process. It is `undefined` in the test, and always in a browser. */
export function caller(): Process | undefined {
  return storage?.getStore();
}

/** Runs a task, and the promises that it creates, as code of `process`, or else of the test. */
export function runAs<T>(process: Process | undefined, task: () => T): T {
  if (caller() === process) return task();
  const hooks = storage === undefined ? findBuiltin("node:async_hooks") : undefined;
  storage ??= hooks && new hooks.AsyncLocalStorage<Process>();
  return storage === undefined ? task() : storage.run(process, task);
}

/** Settles as the call does, but never after the process has ended. */
export function whileRunning<T>(process: Process, call: () => Promise<T>): Promise<T> {
  return new Promise((resolve, reject) => {
    if (process.isEnded) return;
    call().then(
      (value) => process.isEnded || resolve(value),
      (error: unknown) => process.isEnded || reject(error),
    );
  });
}
