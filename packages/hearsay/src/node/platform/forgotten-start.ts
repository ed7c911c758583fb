/**
 * Warns about a node that the program uses but never starts. Otherwise there would be no error: the
 * node's jobs would simply not run, and `ready()` would never settle.
 * @module
 */
import type { HearsayNode } from "../node.ts";
import { realTime } from "../../runtime/platform/real-time.ts";

/** The time from the first use of a node to the warning. */
const START_MS = 5000;
/** A call of one of these methods shows that the program has not forgotten its node. */
const LIFECYCLE_CALLS = new Set(["start", "close", "stop"]);

const expectations = new WeakMap<HearsayNode, (use: string) => void>();
/**
 * The warnings that are scheduled. A node that has not started does not keep the process alive, so
 * they are also emitted when the process is about to exit.
 */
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
    realTime.clearTimeout(timer);
    if (pending.delete(warn) && pending.size === 0) process.off("beforeExit", warnOfAll);
    expectations.delete(node);
  };
  const warn = (): void => {
    end();
    const message = `the program has called ${firstUse}(), but has not started the node ${node.name}, so its jobs, handlers and adapters do nothing and ready() does not settle. Call start() on the node that createNode() returned`;
    process.emitWarning(message, { type: "HearsayWarning", code: "ERR_STATE" });
  };
  expectations.set(node, (use) => (LIFECYCLE_CALLS.has(use) ? end() : expect(use)));
}

/** Reports that the program has called a method of the node, or `sharedNode`. */
export function noteCall(node: HearsayNode, use: string): void {
  expectations.get(node)?.(use);
}

function warnOfAll(): void {
  for (const warn of pending) warn();
}
