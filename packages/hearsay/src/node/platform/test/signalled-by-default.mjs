/** A node with discovery and default options, in a program with the traits that its arguments name. Prints what happens. It needs a build. */
import { once } from "node:events";
import { createRequire } from "node:module";
import { setTimeout as sleep } from "node:timers/promises";
import { isMainThread, parentPort, Worker } from "node:worker_threads";
import { createNode } from "hearsay";

const has = (trait) => process.argv.includes(trait);
const say = (line) => process.stdout.write(`${line}\n`);
const raise = (signal) => process.kill(process.pid, signal);

async function start(name, create = createNode) {
  const node = create({
    name,
    bind: "127.0.0.1:0",
    secret: false,
    discovery: { name: "test", find: async () => (has("not-ready") ? new Promise(() => {}) : []) },
    closeTimeoutMs: 3_600_000,
    ...(has("no-discovery") && { discovery: undefined }),
    ...(has("explicit") && { closeOnSignals: true }),
    ...(has("off") && { closeOnSignals: false }),
  });
  node.on("trouble", () => {});
  node.onClose("hook", async () => {
    if (has("stuck")) await new Promise(() => say("stuck"));
    if (has("late-listener")) process.on("SIGTERM", () => {});
    // Real time: the length of some work, which no assertion depends on.
    if (has("slow")) await sleep(600);
    say(`${name} closed`);
  });
  await node.start();
  return node;
}

if (has("worker") && isMainThread) {
  await once(new Worker(new URL(import.meta.url), { argv: ["worker"] }), "message");
}
const node = await start("a");
if (has("two-copies")) await start("b", createRequire(import.meta.url)("hearsay").createNode);

for (const method of ["on", "once", "prependOnceListener"].filter(has)) {
  process[method]("SIGTERM", async () => {
    // Real time: the program drains its requests, for however long.
    await sleep(300);
    say(`the node has ${node.members().length} member`);
    await node.close();
    process.exitCode = 7;
  });
}
if (has("framework")) {
  // As `enableShutdownHooks` of NestJS does.
  process.on("SIGTERM", async function hooks(signal) {
    // Real time: the length of the hooks. The signal must terminate the process whenever it is raised.
    await (has("awaits-close") ? node.close() : sleep(has("late") ? 300 : 0));
    process.off("SIGTERM", hooks);
    raise(signal);
  });
}
if (has("only-listener")) {
  process.on("SIGTERM", function last(signal) {
    if (process.listenerCount(signal) > 1) return;
    process.off(signal, last);
    raise(signal);
  });
}
if (has("raises-once")) process.once("SIGTERM", raise);

if (isMainThread) say("ready");
// oxlint-disable-next-line unicorn/require-post-message-target-origin -- not a window
else parentPort.postMessage("started");
if (has("not-ready"))
  await node.ready().catch((error) => (has("exits") ? process.exit(1) : Promise.reject(error)));
