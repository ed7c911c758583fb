/**
 * Stops the nodes that a Jest test file leaves open. Jest runs many files in one process, and waits
 * for open sockets at the end. Vitest does not need this, because it terminates its workers.
 * @see docs/guides/development.md
 * @module
 */
import type { HearsayNode } from "../node.ts";
import { VARIABLES } from "../../runtime/platform/probes.ts";

/**
 * The global in which Jest 30 keeps the event listeners of the current test file. Jest awaits each
 * listener.
 */
const EVENT_HANDLERS = Symbol.for("EVENT_HANDLERS");

type JestListener = (event: { readonly name: string }) => Promise<void> | undefined;

const nodes = new Set<HearsayNode>();
let isListening = false;

export function stopAfterTestFile(node: HearsayNode): void {
  const listeners = Reflect.get(globalThis, EVENT_HANDLERS) as JestListener[] | undefined;
  if (!Array.isArray(listeners) || VARIABLES["JEST_WORKER_ID"] === undefined) return;
  nodes.add(node);
  // An `afterAll` hook would not work: it would run before the test file's own hooks, and cannot be
  // added during a test.
  if (!isListening) listeners.push(({ name }) => (name === "teardown" ? stopAll() : undefined));
  isListening = true;
}

async function stopAll(): Promise<void> {
  await Promise.allSettled(Array.from(nodes, (node) => node.stop()));
}
