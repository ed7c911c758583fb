/**
 * Helpers that start the nodes of a program and wait for conditions.
 * @module
 */
import { setTimeout as sleep } from "node:timers/promises";
import { createNode } from "hearsay";

/** Starts a cluster of nodes on loopback. */
export async function startNodes(names = ["a", "b", "c"]) {
  const nodes = [];
  for (const name of names) {
    const seeds = nodes.map(({ address }) => address);
    const node = createNode({ name, bind: "127.0.0.1:0", seeds });
    await node.start();
    await node.ready();
    nodes.push(node);
  }
  return nodes;
}

/** Waits until a condition is true. If it never is, the runner's timeout kills the program. */
export async function until(condition) {
  while (!(await condition())) await sleep(20);
}

export function closeAll(nodes) {
  return Promise.all(nodes.map((node) => node.close()));
}

/** Resolves with the next exception that a listener throws and the node reports. */
export function nextListenerError(node) {
  return new Promise((resolve) => {
    node.on("trouble", ({ error }) => error.code === "ERR_HANDLER" && resolve(error.cause));
  });
}
