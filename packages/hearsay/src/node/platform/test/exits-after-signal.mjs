/** A program whose signal handler ends with `process.exit()`. Its arguments name its traits. It needs a build. */
import { setImmediate as nextIteration } from "node:timers/promises";
import { createNode } from "hearsay";

const has = (trait) => process.argv.includes(trait);
const say = (line) => process.stdout.write(`${line}\n`);

if (has("framework")) globalThis[Symbol.for("hearsay.framework-exits")] = true;
const node = createNode({
  name: "a",
  bind: "127.0.0.1:0",
  secret: false,
  discovery: { name: "test", find: async () => [] },
  ...(has("explicit") && { closeOnSignals: true }),
});
node.onClose("hook", async () => {
  await nextIteration();
  say("closed");
});
await node.start();

process.on("warning", ({ message }) => say(message.split(",")[0]));
process.on("SIGTERM", async () => {
  if (has("awaits-close")) await node.close();
  process.exit(Number(process.argv[2]));
});
// Keeps the process alive, as a server does.
process.stdin.resume();
say("ready");
