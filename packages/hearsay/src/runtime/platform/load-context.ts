/**
 * The async context in which the library was loaded. Background work and listeners run in it, so
 * that they never see the `AsyncLocalStorage` of the request that happened to trigger them.
 * @module
 */
import asyncHooks from "node:async_hooks";
import type { AsyncResource } from "node:async_hooks";

const loaded = /* @__PURE__ */ newResource();

/**
 * Runs `task` immediately in the load context. What the task changes with `enterWith` affects
 * neither its caller nor other tasks.
 */
export function inLoadContext<T>(task: () => T): T {
  return loaded.runInAsyncScope(inOwnResource<T>, undefined, task);
}

/**
 * Before Node.js 24, `enterWith` writes to the current async resource, so each task needs its own
 * resource.
 */
function inOwnResource<T>(task: () => T): T {
  return newResource().runInAsyncScope(task);
}

function newResource(): AsyncResource {
  return new asyncHooks.AsyncResource("hearsay");
}
