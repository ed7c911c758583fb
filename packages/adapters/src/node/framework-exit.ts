/**
 * Tells the library how a framework in this process shuts down at a signal. The globals reach every copy of the library.
 * @see docs/internals/adapters.md#the-node-of-an-adapter
 * @module
 */

const EXITS = Symbol.for("hearsay.framework-exits");
const DRAINING = Symbol.for("hearsay.draining-frameworks");

/** The signal handler may end with `process.exit()`. The library postpones that exit until its nodes have closed. */
export function expectFrameworkExit(): void {
  Reflect.set(globalThis, EXITS, true);
}

/**
 * The framework's own signal handler finishes running requests, and then exits. The shared node stays open until that exit.
 * Call the returned function if the framework removes its handler.
 */
export function expectFrameworkDrain(framework: unknown): () => void {
  expectFrameworkExit();
  const frameworks = ((globalThis as { [DRAINING]?: Set<unknown> })[DRAINING] ??= new Set());
  frameworks.add(framework);
  return () => void frameworks.delete(framework);
}
