/**
 * Tells the library that a framework in this process ends its own signal handler with `process.exit()`. The library then postpones
 * that exit until its nodes have closed. Otherwise an orderly shutdown would count as a crash.
 * @module
 */

export function expectFrameworkExit(): void {
  Reflect.set(globalThis, Symbol.for("hearsay.framework-exits"), true);
}
