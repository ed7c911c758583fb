/** Replaces `node:cluster` workers with default options under load, and prints the outcomes of the requests. It needs a build. */
import cluster from "node:cluster";
import { once } from "node:events";
import { createServer, get } from "node:http";
import { setTimeout as sleep } from "node:timers/promises";
import { createNode } from "hearsay";

const REPLACEMENTS = 4;
const CLIENTS = 16;

async function startNode() {
  const discovery = { name: "test", find: async () => [] };
  const node = createNode({
    bind: "127.0.0.1:0",
    secret: false,
    discovery,
    closeTimeoutMs: 60_000,
  });
  node.on("trouble", () => {});
  await node.start();
  return node;
}

async function serve() {
  await startNode();
  if (process.argv.includes("has a slow hook")) {
    // Real time: the hook only has to be pending while requests arrive, so any length is right.
    (await startNode()).onClose("hook", () => sleep(500));
  }
  createServer((_, response) => response.end()).listen(0, "127.0.0.1");
}

async function startWorker() {
  const worker = cluster.fork();
  const [{ port }] = await once(worker, "listening");
  return { worker, port };
}

async function stopWorker(worker) {
  worker.process.kill("SIGTERM");
  await once(worker, "exit");
}

async function replaceUnderLoad() {
  let { worker, port } = await startWorker();
  const outcomes = new Set();
  const done = new AbortController();
  const ask = () =>
    new Promise((resolve) => {
      // A connection that the primary process hands to an exiting worker is never answered.
      const target = { host: "127.0.0.1", port, agent: false, signal: AbortSignal.timeout(30_000) };
      const request = get(target, (reply) => resolve(reply.resume().statusCode));
      request.on("error", ({ code }) => resolve(code));
    });
  const clients = Array.from({ length: CLIENTS }, async () => {
    while (!done.signal.aborted) outcomes.add(await ask());
  });
  for (let i = 0; i < REPLACEMENTS; i++) {
    const old = worker;
    ({ worker } = await startWorker());
    await stopWorker(old);
  }
  done.abort();
  await Promise.all(clients);
  await stopWorker(worker);
  process.stdout.write([...outcomes].join());
}

await (cluster.isPrimary ? replaceUnderLoad() : serve());
