/**
 * Applies the library's rules for listeners and awaited calls to work that an adapter does without
 * its node. A virtual node is exempt from contexts and pauses, because the simulator uses the async
 * context to find the running process.
 * @see docs/guides/development.md#async-context
 * @module
 */
import { HearsayError } from "hearsay";
import type { HearsayNode } from "hearsay";
import {
  asPromise,
  describeThrown,
  inLoadContext,
  NodeClock,
  realTime,
  REPORT_INTERVAL_MS,
  TimeSlice,
} from "hearsay/internal";
import { isVirtual, platformOf } from "./platform.ts";

const slice = /* @__PURE__ */ new TimeSlice(/* @__PURE__ */ new NodeClock());
const warnedAt = /* @__PURE__ */ new WeakMap<HearsayNode, number>();

/** Runs `task` synchronously, outside the async context of any call. */
export function detached<T>(node: HearsayNode, task: () => T): T {
  return isVirtual(node) ? task() : inLoadContext(task);
}

/** Runs `task` after pending I/O, outside the async context of any call. */
export function detachedImmediate(node: HearsayNode, task: () => void): void {
  if (isVirtual(node)) setImmediate(task);
  else inLoadContext(() => realTime.setImmediate(task));
}

/**
 * Keeps a call that can finish without I/O from starving the event loop. Returns a promise to await
 * if the event loop must run first.
 */
export function pause(node: HearsayNode): Promise<void> | undefined {
  return isVirtual(node) ? undefined : slice.spend();
}

/**
 * Calls an application listener outside the async context of any call, and reports an exception or
 * a rejection.
 * @param what names the listener in the report: `a GraphQL subscriber`
 * @returns a promise that never rejects, or `undefined` if the listener has succeeded synchronously
 */
export function callListener(
  node: HearsayNode,
  what: string,
  listener: () => unknown,
): Promise<unknown> | undefined {
  return detached(node, () => {
    try {
      return asPromise(listener())?.catch((error: unknown) => report(node, what, error));
    } catch (error) {
      return report(node, what, error);
    }
  });
}

async function report(node: HearsayNode, what: string, cause: unknown): Promise<void> {
  // The report can trigger the listener again, if the program publishes its `trouble` events.
  await pause(node);
  const message = `${what} threw: ${describeThrown(cause).message}`;
  const error = new HearsayError("ERR_HANDLER", message, { cause });
  node.dispatchEvent({ type: "trouble", error });
  const now = platformOf(node).now();
  if (now - (warnedAt.get(node) ?? -Infinity) < REPORT_INTERVAL_MS) return;
  warnedAt.set(node, now);
  const detail = cause instanceof Error ? cause.stack : undefined;
  process.emitWarning(error.message, { type: "HearsayWarning", code: error.code, detail });
}
