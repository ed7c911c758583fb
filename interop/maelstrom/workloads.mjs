// @ts-check
/**
 * Maelstrom's workloads, implemented as programs that use a hearsay node.
 * @see https://github.com/jepsen-io/maelstrom/blob/main/doc/workloads.md
 * @module
 */
import { setTimeout as sleep } from "node:timers/promises";
import { linearizableStore } from "./lin-kv.mjs";

/** @typedef {import("./protocol.mjs").Body} Body */

/**
 * One function for each type of request. Each returns the fields of the reply, or an error body.
 * @typedef {Readonly<Record<string, (request: Body) => object | void | Promise<object | void>>>}
 * Handlers
 */

/** @typedef {(node: import("hearsay").HearsayNode, size: number) => Handlers} Workload */

/**
 * The maximum time that the `topology` handler waits for the cluster to form. After that, it
 * replies although the cluster is not ready, because Maelstrom's clients wait only 5 s for a reply.
 */
const MAX_FORMING_MS = 4500;

/** @type {Workload} */
function broadcast(node, size) {
  const messages = new Set();
  const topic = node.topic("broadcast");
  topic.subscribe(({ value }) => void messages.add(JSON.stringify(value)));
  return {
    // Ignore the topology, because hearsay builds its own tree. The request only signals that the
    // test is about to begin.
    async topology() {
      const end = performance.now() + MAX_FORMING_MS;
      while (node.members().length < size && performance.now() < end) await sleep(20);
      await Promise.race([topic.ready(), sleep(Math.max(0, end - performance.now()))]);
    },
    async broadcast({ message }) {
      await topic.publish(message);
    },
    read: () => ({ messages: Array.from(messages, (text) => JSON.parse(text)) }),
  };
}

/** @type {Workload} */
function growingSet(node) {
  const set = node.set("g-set");
  return {
    add: async ({ element }) => void (await set.add(JSON.stringify(element))),
    read: () => ({ value: Array.from(set, (text) => JSON.parse(text)) }),
  };
}

/** @type {Workload} */
function counter(node) {
  const sum = node.counter("counter");
  return {
    add: async ({ delta }) => void (await sum.add(delta)),
    read: () => ({ value: sum.value }),
  };
}

/** @type {ReadonlyMap<string, Workload>} */
export const WORKLOADS = new Map([
  ["broadcast", broadcast],
  ["g-set", growingSet],
  ["g-counter", counter],
  ["pn-counter", counter],
  ["lin-kv", linearizableStore],
]);
