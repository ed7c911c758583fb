/**
 * A process of `detection.mjs` with one or more nodes of `createNode`. The argument is the JSON
 * array of their options. It logs joins and failures in Serf's words, followed by the observer.
 * @module
 */
import { createNode } from "hearsay";
import { SECRET } from "../harness/secret.mjs";

for (const options of JSON.parse(process.argv[2])) {
  const node = createNode({ ...options, secret: SECRET });
  const log = (event, name) => console.log(`EventMember${event}: ${name} seen by ${node.name}`);
  node.on("join", ({ member }) => log("Join", member.name));
  node.on("fail", ({ member }) => log("Failed", member.name));
  // The injected faults cause `trouble` events, which would be printed as warnings.
  node.on("trouble", () => {});
  await node.start();
  log("Join", node.name);
}
