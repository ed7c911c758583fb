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
