import { VirtualCluster, VirtualDatabase } from "hearsay/sim";
import { expect, test } from "vitest";
import { readinessOf } from "./node-readiness.ts";
import type { ReadinessCheck } from "./node-readiness.ts";

const AGENT = { maps: { holdAll: true } };

async function untilReady(cluster: VirtualCluster, whyNotReady: ReadinessCheck): Promise<void> {
  while ((await whyNotReady()) !== undefined) await cluster.sleep(1);
}

test("a node stays ready during a partition and a database outage", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  const database = new VirtualDatabase(cluster);
  const [a] = await cluster.form(["a", "b"], { database }, (node) => {
    node.on("trouble", () => {});
  });
  const whyNotReady = readinessOf(a);
  await cluster.run(() => untilReady(cluster, whyNotReady));
  cluster.partition(["a"], ["b"]);
  database.isDown = true;
  a.map("late", { durable: true });
  await cluster.sleep("20s");
  expect([a.stats().maps.loading, await whyNotReady()]).toEqual([1, undefined]);
});

test("a node is not ready until it has loaded its maps", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  const database = new VirtualDatabase(cluster);
  const [a] = await cluster.form(["a", "b"], { database }, (node) => {
    node.on("trouble", () => {});
  });
  database.isDown = true;
  const map = a.map("m", { durable: true });
  const whyNotReady = readinessOf(a);
  await cluster.sleep("5s");
  expect(await whyNotReady()).toBe("has not loaded 1 of its maps");
  database.isDown = false;
  await cluster.run(() => map.ready());
  expect(await whyNotReady()).toBeUndefined();
});

test("a new agent is not ready while a member has not said which maps it has", async () => {
  const cluster = new VirtualCluster({ seed: 1, network: { latencyMs: 20 } });
  await cluster.run(async () => {
    const old = await cluster.launch({ name: "a", ...AGENT });
    await old.map("m").set("k", 1);
    const next = await cluster.launch({ name: "b", seeds: ["a"], ...AGENT });
    await next.ready();
    cluster.pause("a", 3000);
    await untilReady(cluster, readinessOf(next, true));
    expect(next.maps()).toMatchObject([{ name: "m", keys: 1 }]);
  });
});

test("the first check of an agent in a cluster without maps succeeds", async () => {
  const cluster = new VirtualCluster({ seed: 1, network: { latencyMs: 20 } });
  const [a] = await cluster.form(["a", "b", "c"], AGENT);
  await cluster.sleep("10s");
  expect(await cluster.run(readinessOf(a, true))).toBeUndefined();
});

test("a new agent is not ready while its copy does not fit", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  await cluster.run(async () => {
    const map = (await cluster.launch({ name: "a", ...AGENT })).map("m");
    for (let i = 0; i < 100; i++) await map.set(`k${i}`, "x".repeat(1000));
    const maps = { holdAll: true, maxBytes: 20_000 };
    const next = await cluster.launch({ name: "b", seeds: ["a"], maps });
    next.on("trouble", () => {});
    const whyNotReady = readinessOf(next, true);
    await cluster.sleep("10s");
    expect(await whyNotReady()).toMatch(/^has no room for a complete copy/u);
    await map.clear();
    await untilReady(cluster, whyNotReady);
  });
});
