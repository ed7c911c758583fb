import { VirtualCluster, VirtualDatabase } from "hearsay/sim";
import { expect, test } from "vitest";
import { readinessOf } from "./node-readiness.ts";

test("a node stays ready during a partition and a database outage", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  const database = new VirtualDatabase(cluster);
  const [a] = await cluster.form(["a", "b"], { database }, (node) => {
    node.on("trouble", () => {});
  });
  const whyNotReady = readinessOf(a);
  await cluster.until(() => whyNotReady() === undefined);
  cluster.partition(["a"], ["b"]);
  database.isDown = true;
  a.map("late", { durable: true });
  await cluster.sleep("20s");
  expect([a.stats().maps.loading, whyNotReady()]).toEqual([1, undefined]);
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
  expect(whyNotReady()).toBe("has not loaded 1 of its maps");
  database.isDown = false;
  await cluster.run(() => map.ready());
  expect(whyNotReady()).toBeUndefined();
});
