/** Stand-ins for the ports of the modules of maps. */
import { vi } from "vitest";
import type { Mock } from "vitest";

type Method = (...args: any[]) => any;

/** An object whose methods record their calls. */
export function methodSpies<Name extends string>(...names: Name[]): Record<Name, Mock<Method>> {
  return Object.fromEntries(names.map((name) => [name, vi.fn<Method>()])) as never;
}

/** Returns the first argument of each call since the last use. */
export function takeArguments(spy: Mock<Method>): any[] {
  const taken = spy.mock.calls.map(([first]) => first);
  spy.mockClear();
  return taken;
}

/** Returns a function that reads the value or error of a promise, or else "pending". */
export function outcomeReader(promise: Promise<unknown> | undefined): () => unknown {
  let outcome: unknown = "pending";
  const settle = (value: unknown): void => void (outcome = value);
  Promise.resolve(promise).then(settle, settle);
  return () => outcome;
}

/** Makes the next call of a spy wait. The returned function resolves the call. */
export function holdNextCall(spy: Mock<Method>): (value?: unknown) => void {
  const { promise, resolve } = Promise.withResolvers<unknown>();
  spy.mockReturnValueOnce(promise);
  return resolve;
}
