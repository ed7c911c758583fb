/** A worker thread that takes a lock and never releases it. It needs a build. */
import { parentPort, workerData } from "node:worker_threads";
import { createNode } from "hearsay";

const node = createNode(workerData);
node.on("trouble", () => {});
await node.start();
await node.acquireLock("report", { policy: "majority" });
parentPort.postMessage("locked", []);

// Node.js 20 can abort if `terminate()` interrupts a promise callback (docs/protocols/exits.md), so the thread waits outside one.
parentPort.once("message", () => {
  parentPort.postMessage("blocked", []);
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);
});
