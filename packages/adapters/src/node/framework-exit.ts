/**
 * Tells the library how a framework in this process shuts down on a signal. The information is
 * stored in globals, so that every loaded copy of the library sees it.
 * @see docs/internals/adapters.md#the-node-of-an-adapter
 * @module
 */

const EXITS = Symbol.for("hearsay.framework-exits");
const DRAINING = Symbol.for("hearsay.draining-frameworks");

/**
 * Declares that the framework's signal handler may call `process.exit()`. The library postpones
 * that exit until its nodes have closed.
 */
export function expectFrameworkExit(): void {
  Reflect.set(globalThis, EXITS, true);
}

/**
 * Declares that the framework's signal handler finishes the requests in flight and then exits. The
 * shared node stays open until that exit. Call the returned function if the framework removes its
 * handler.
 */
export function expectFrameworkDrain(framework: unknown): () => void {
  expectFrameworkExit();
  const frameworks = ((globalThis as { [DRAINING]?: Set<unknown> })[DRAINING] ??= new Set());
  frameworks.add(framework);
  return () => void frameworks.delete(framework);
}
