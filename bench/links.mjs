/**
 * Requests in large clusters with default options, and what a node needs for them.
 *
 *     npm run build && node bench/links.mjs [simulated|sockets] [nodes=50,500]
 *
 * `simulated`: in virtual time, all nodes call one at the same moment, then all call all.
 * `sockets`: one node in a process of its own calls all others, and all others call it. They share a second process.
 * @module
 */
import { fork } from "node:child_process";
import { once } from "node:events";
import { readdirSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { createNode } from "hearsay";
import { VirtualCluster } from "hearsay/sim";
import { printMachine, table } from "./measure.mjs";

const namesOf = (count) => Array.from({ length: count }, (_, i) => `n${i}`);
const serve = (node) => void node.handle("echo", (value) => value);

/** Resolves with the number of calls that failed. */
async function callAll(pairs) {
  const outcomes = await Promise.allSettled(pairs.map(([node, to]) => node.requestTo(to, "echo")));
  return outcomes.filter(({ status }) => status === "rejected").length;
}

async function simulated(count) {
  const cluster = new VirtualCluster({ seed: 1, network: { latencyMs: [0.5, 1.5] } });
  const names = namesOf(count);
  const run = async () => {
    for (const name of names) {
      await cluster.launch({ name, seeds: names.slice(0, 3) }, serve);
      await cluster.sleep(10);
    }
    const { nodes } = cluster;
    while (nodes.some((node) => node.members().length < count)) await cluster.sleep("1s");
    const rows = [];
    for (const [shape, targets] of [
      ["all call one", ["n0"]],
      ["all call all", names],
    ]) {
      const began = cluster.now();
      const pairs = nodes.flatMap((node) => targets.map((to) => [node, to]));
      const failed = await callAll(pairs);
      const links = Math.max(...nodes.map((node) => node.stats().links));
      rows.push([count, shape, pairs.length, failed, Math.round(cluster.now() - began), links]);
    }
    return rows;
  };
  return cluster.run(run, { within: "1h" });
}

async function sockets(count) {
  const one = fork(fileURLToPath(import.meta.url), ["one"], { execArgv: ["--expose-gc"] });
  const ask = async (what) => (one.send(what), (await once(one, "message"))[0]);
  const [address] = await once(one, "message");
  const alone = await ask("measure");
  const others = [];
  for (const name of namesOf(count).slice(1)) {
    // One process cannot gossip for hundreds of nodes at the pace of `lan`.
    const node = createNode({ name, bind: "127.0.0.1:0", preset: "wan" });
    serve(node);
    await node.start();
    await node.join(address);
    others.push(node);
  }
  await sleep(2000);
  const before = await ask("measure");
  const failed = (await callAll(others.map((node) => [node, "n0"]))) + (await ask("call"));
  const after = await ask("measure");
  one.kill();
  await Promise.all(others.map((node) => node.stop()));
  const megabytes = (bytes) => (bytes / 1e6).toFixed(1);
  const grown = [after.heap - alone.heap, after.heap - before.heap, after.rss].map(megabytes);
  return [[count, failed, after.files - alone.files, ...grown]];
}

async function measured() {
  const node = createNode({ name: "n0", bind: "127.0.0.1:0" });
  serve(node);
  await node.start();
  process.on("disconnect", () => process.exit());
  process.on("message", async (what) => {
    if (what === "call")
      return process.send(await callAll(node.members().map((m) => [node, m.name])));
    globalThis.gc();
    const { heapUsed, arrayBuffers, rss } = process.memoryUsage();
    return process.send({
      heap: heapUsed + arrayBuffers,
      rss,
      files: readdirSync("/dev/fd").length,
    });
  });
  process.send(node.address);
}

const COLUMNS = {
  simulated: ["nodes", "", "requests", "failed", "virtual ms", "most links"],
  sockets: [
    "nodes",
    "failed",
    "sockets",
    "heap MB beyond a lone node",
    "of that for links",
    "RSS MB",
  ],
};

const [way = "simulated", sizes = "50,500"] = process.argv.slice(2);
if (way === "one") await measured();
else {
  printMachine();
  const rows = [];
  for (const count of sizes.split(","))
    rows.push(...(await { simulated, sockets }[way](Number(count))));
  table(
    COLUMNS[way],
    rows.map((row) => row.map(String)),
  );
}
