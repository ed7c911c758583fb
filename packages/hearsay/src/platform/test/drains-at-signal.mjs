/** An HTTP server that uses the shared node, and drains in its own signal handler. Its arguments name its traits. It needs a build. */
import { once } from "node:events";
import { createServer, get } from "node:http";
import { setImmediate as nextIteration } from "node:timers/promises";
import { sharedNode } from "hearsay";

const has = (trait) => process.argv.includes(trait);
const say = (line) => process.stdout.write(`${line}\n`);

const node = sharedNode();
let isClosing = false;
node.onClose("hook", async () => {
  isClosing = true;
  await nextIteration();
  say("closed");
});
await node.ready();

const server = createServer(async (_, response) => {
  say("ready");
  await once(server, "signalled");
  await nextIteration();
  await node.map("visits").set("last", 1);
  say(isClosing ? "answered too late" : "answered");
  response.end();
});
process.on("warning", ({ message }) => say(message));
process.on("SIGTERM", () => {
  server.close(() => has("exits") && process.exit());
  server.emit("signalled");
});
await once(server.listen(0, "127.0.0.1"), "listening");
get({ host: "127.0.0.1", port: server.address().port, agent: false }, (reply) => reply.resume());
