/**
 * How long instances take to decide which of them runs a task: three with @hearsay/adapters, and three with a lock in Redis.
 *
 *     npm run build && node bench/node-cron.mjs [slots=300]
 *
 * The time is that of the instance which runs the task. Both are asked in turn, in one process on loopback.
 * @module
 */
import { createCoordinator } from "@hearsay/adapters/node-cron";
import { createNode } from "hearsay";
import { Redis } from "ioredis";
import { startRedis } from "./beside-redis.mjs";
import { quantile } from "./measure.mjs";

const slots = Number(process.argv[2] ?? 300);
const redis = await startRedis();
process.once("exit", () => void redis.end());

/** @typedef {{ shouldRun(slot: string): Promise<boolean> }} Instance */

/** @type {import("hearsay").HearsayNode[]} */
const nodes = [];
for (const name of ["a", "b", "c"]) {
  const seeds = nodes.slice(0, 1).map(({ address }) => address);
  const node = createNode({ name, bind: "127.0.0.1:0", seeds });
  await node.start();
  nodes.push(node);
}
while (nodes.some((node) => node.members().length < 3)) {
  await new Promise((resolve) => setTimeout(resolve, 50));
}
const clients = nodes.map(() => new Redis(redis.port, "127.0.0.1"));
/** @type {Record<string, Instance[]>} */
const kinds = {
  "@hearsay/adapters": nodes.map((node) => createCoordinator(node)),
  Redis: clients.map((client) => ({
    shouldRun: async (slot) => (await client.set(slot, "1", "PX", 60_000, "NX")) === "OK",
  })),
};

/** @type {Record<string, number[]>} */
const times = { "@hearsay/adapters": [], Redis: [] };
for (let i = 0; i < slots; i++) {
  for (const [kind, instances] of Object.entries(kinds)) {
    const slot = `bench-${i}:${new Date().toISOString()}`;
    const start = performance.now();
    let winners = 0;
    await Promise.all(
      instances.map(async (instance) => {
        if (!(await instance.shouldRun(slot))) return;
        winners++;
        times[kind]?.push(performance.now() - start);
      }),
    );
    if (winners !== 1) throw new Error(`${kind}: ${winners} instances run ${slot}`);
  }
}
for (const [kind, all] of Object.entries(times)) {
  const [p50, p99] = [0.5, 0.99].map((q) => quantile(all, q).toFixed(2));
  console.log(`${kind}: p50 ${p50} ms, p99 ${p99} ms`);
}
for (const client of clients) client.disconnect();
await redis.end();
for (const node of nodes) await node.stop();
