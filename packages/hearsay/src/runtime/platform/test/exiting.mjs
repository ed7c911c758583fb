/** A member that exits in the way that its first argument names, when it reads a line. It needs a build. */
import { writeSync } from "node:fs";
import { createNode } from "hearsay";

const [how, options] = [process.argv[2], JSON.parse(process.argv[3])];
const node = createNode(options);
node.on("trouble", () => {});
await node.start();
node.presence("room").track(node.name);
// A listener that is added later must not keep the node from announcing its exit.
process.on("exit", () => {});
process.stdin.once("data", () => {
  if (how === "exit") process.exit(0);
  if (how === "throw") throw new Error("uncaught");
  if (how === "stop") void node.stop();
});
writeSync(1, `${node.address}\n`);
