/** A worker thread that takes a lock and never releases it. It needs a build. */
import { parentPort, workerData } from "node:worker_threads";
import { createNode } from "hearsay";

const node = createNode(workerData);
node.on("trouble", () => {});
await node.start();
await node.acquireLock("report", { policy: "majority" });
parentPort.postMessage("locked", []);
