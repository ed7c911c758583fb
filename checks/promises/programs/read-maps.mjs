// Prints the contents of the snapshots in a directory.
import { createNode } from "hearsay";
import { contentOf, openShared } from "./shared.mjs";

const [snapshots = ""] = process.argv.slice(2);
const node = createNode({
  name: "reader",
  bind: "127.0.0.1:0",
  preset: "local",
  maps: { snapshots },
});
node.on("trouble", ({ error }) => console.error(error));
await node.start();
const shared = openShared(node);
await Promise.all(Object.values(shared).map((value) => value.ready()));
console.log(JSON.stringify(contentOf(shared)));
await node.stop();
