/**
 * Warns about a node that the program uses but never starts. Its jobs would not run and `ready()` would not settle, without any error.
 * @module
 */
import type { HearsayNode } from "../api/index.ts";
import { intercept } from "./intercept.ts";
import { realTime } from "./real-time.ts";

/** The time from the first use of a node to the warning. */
const START_MS = 5000;
/** Methods that may be called before `start()`, and take effect after it. */
const USES = [
  "ready",
  "single",
  "lock",
  "acquireLock",
  "handle",
  "request",
  "channel",
  "presence",
  "ring",
  "topic",
  "map",
  "set",
  "counter",
  "aggregate",
  "on",
] as const;

const expectations = new WeakMap<HearsayNode, (use: string) => void>();
/** The warnings that are due. A node that has not started keeps no process alive, so they are also due when the process exits. */
const pending = new Set<() => void>();

export function watchForStart(node: HearsayNode): void {
  let timer: NodeJS.Timeout | undefined;
  let firstUse: string | undefined;
  const expect = (use: string): void => {
    if (firstUse !== undefined) return;
    firstUse = use;
    timer = realTime.setTimeout(warn, START_MS);
    timer.unref();
    if (pending.size === 0) process.on("beforeExit", warnOfAll);
    pending.add(warn);
  };
  const end = (): void => {
    firstUse ??= "";
    realTime.clearTimeout(timer);
    if (pending.delete(warn) && pending.size === 0) process.off("beforeExit", warnOfAll);
    expectations.delete(node);
    // Deleting any but the last property would turn the node into a slow dictionary.
    for (const restore of restorers.splice(0).toReversed()) restore();
  };
  const warn = (): void => {
    end();
    const message = `the program has called ${firstUse}(), but has not started the node ${node.name}, so its jobs, handlers and adapters do nothing and ready() does not settle. Call start() on the node that createNode() returned`;
    process.emitWarning(message, { type: "HearsayWarning", code: "ERR_STATE" });
  };
  const before = (name: string, act: (name: string) => void): (() => void) =>
    intercept(node, name, (original) => (...args) => {
      act(name);
      return original(...args);
    });
  const restorers = [
    ...USES.map((name) => before(name, expect)),
    ...["start", "close", "stop"].map((name) => before(name, end)),
  ];
  expectations.set(node, expect);
}

/** Reports a use that is no method of the node. */
export function expectStart(node: HearsayNode, use: string): void {
  expectations.get(node)?.(use);
}

function warnOfAll(): void {
  for (const warn of pending) warn();
}
