/**
 * The async context in which the library was loaded. Background work and listeners run in it, so
 * that they never see the `AsyncLocalStorage` of the request that happened to trigger them.
 * @module
 */
import asyncHooks from "node:async_hooks";

const loaded = /* @__PURE__ */ new asyncHooks.AsyncResource("hearsay");

/**
 * Runs `task` immediately in the load context. What the task changes with `enterWith` affects
 * neither its caller nor other tasks.
 */
export function inLoadContext<T>(task: () => T): T {
  return loaded.runInAsyncScope(task);
}
