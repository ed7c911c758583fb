// One member of a WatchedCluster, on any runtime. The arguments are the library to import and the
// node's options. It prints its events as JSON, and calls the method that its input names.
import process from "node:process";

const { createNode } = await import(process.argv[2]);
const node = createNode(JSON.parse(process.argv[3]));
const report = (line) => console.log(JSON.stringify({ ...line, at: Date.now() }));
for (const type of ["join", "suspect", "alive", "leave", "fail"]) {
  node.on(type, ({ member, reason }) => report({ type, about: member.name, reason }));
}
node.on("trouble", ({ error }) => report({ type: "trouble", about: error.code }));
await node.start();
report({ type: "started", about: node.address });
// The input ends after the method's name, so that only the node can keep the process alive.
for await (const chunk of process.stdin) await node[String(chunk).trim()]();
