/**
 * The nodes of a program, and the wait for them.
 * @module
 */
import { setTimeout as sleep } from "node:timers/promises";
import { createNode } from "hearsay";

/** Nodes on loopback that know each other. */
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

/** Waits until a condition holds. The runner's time limit ends a wait in vain. */
export async function until(condition) {
  while (!(await condition())) await sleep(20);
}

export function closeAll(nodes) {
  return Promise.all(nodes.map((node) => node.close()));
}

/** Resolves with the next exception of a listener that a node reports. */
export function nextListenerError(node) {
  return new Promise((resolve) => {
    node.on("trouble", ({ error }) => error.code === "ERR_HANDLER" && resolve(error.cause));
  });
}
