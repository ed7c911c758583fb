/**
 * The parts of Node.js that virtual globals need. They are looked up at run time, so that the
 * simulator imports no Node.js module and can be loaded in browsers.
 * @module
 */
import { HearsayError } from "../../../../hearsay/src/core/kernel/index.ts";

/** An `AsyncLocalStorage`. */
export interface ContextStorage<T> {
  run<Result>(store: T | undefined, task: () => Result): Result;
  getStore(): T | undefined;
  disable(): void;
}

interface Modules {
  readonly "node:async_hooks": { readonly AsyncLocalStorage: new <T>() => ContextStorage<T> };
  readonly "node:module": { syncBuiltinESMExports(): void };
  readonly "node:timers": object;
  readonly "node:timers/promises": { readonly scheduler: object };
}

interface Host extends Readonly<Record<"AbortSignal" | "Math" | "performance", object>> {
  readonly Date: DateConstructor;
  readonly DOMException: new (message: string, name: string) => Error;
  readonly process: HostProcess;
}

interface HostProcess {
  getBuiltinModule?(name: string): unknown;
  on(event: string, listener: (error: unknown) => void): HostProcess;
  off(event: string, listener: (error: unknown) => void): HostProcess;
  listenerCount(event: string): number;
  nextTick(callback: () => void): void;
}

// oxlint-disable-next-line no-restricted-globals -- the globals are replaced here, not used
export const host: Host = globalThis as unknown as Host;

/** Returns `undefined` outside Node.js. */
export function findBuiltin<Name extends keyof Modules>(name: Name): Modules[Name] | undefined {
  // A bundler may give a web page a `process` object that lacks the function.
  return (host as Partial<Host>).process?.getBuiltinModule?.(name) as Modules[Name] | undefined;
}

/** @throws HearsayError `ERR_OPTION` outside Node.js */
export function builtin<Name extends keyof Modules>(name: Name): Modules[Name] {
  const found = findBuiltin(name);
  if (found !== undefined) return found;
  const message =
    "globals: virtual globals need AsyncLocalStorage from Node.js. " +
    "In a browser, omit the option and use the clock and timers of the program's `platform` argument";
  throw new HearsayError("ERR_OPTION", message, { option: "globals", received: true });
}
