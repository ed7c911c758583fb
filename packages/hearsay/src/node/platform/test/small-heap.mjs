/**
 * A node with default limits that fills a map of the kind KIND, and then takes what the node at SEED has, until it refuses that too.
 * Prints its estimate and the memory of the process at both points. It needs a build, and `--expose-gc`.
 *
 *     node --expose-gc --max-old-space-size=64 small-heap.mjs KIND SEED
 */
import { createNode } from "hearsay";

const [kind, seed] = process.argv.slice(2);
const node = createNode({ name: "small", bind: "127.0.0.1:0" });
await node.start();
const shared = kind === "set" ? node.set("m") : node.map("m", { conflict: kind });
const write = (key) => (kind === "set" ? shared.add(key) : shared.set(key, key));

function memory() {
  // The second collection frees the buffers of the first.
  for (let i = 0; i < 2; i++) globalThis.gc();
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  return heapUsed + arrayBuffers;
}

await shared.ready();
const before = memory();
function report({ code }) {
  const { bytes, keys } = shared.view();
  console.log(JSON.stringify({ code, keys, bytes, memory: memory() - before }));
}

try {
  for (let i = 0; ; i++) await write(`small:${i}`);
} catch (error) {
  report(error);
}
const isFull = new Promise((resolve) => {
  node.on("trouble", ({ error }) => error.code === "ERR_QUEUE_FULL" && resolve(error));
});
await node.join([seed]);
report(await isFull);
await node.stop();
