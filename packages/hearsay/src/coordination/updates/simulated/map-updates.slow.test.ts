/**
 * Updates of values in maps: changes that depend on the value, while members come and go.
 * @module
 */
import { test } from "vitest";
import type { HearsayNode } from "../../../node/node.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

const KEYS = Array.from({ length: 8 }, (_, i) => `key-${i}`);

const count = async (node: HearsayNode, key: string, times: number): Promise<void> => {
  const stock = node.map<number>("stock", { policy: "all" });
  for (let i = 0; i < times; i++) await stock.update(key, (value = 0) => value + 1);
};

test("no increment is lost while members join and leave", async () => {
  const cluster = new VirtualCluster({ seed: 3 });
  await cluster.run(async () => {
    const [a, b, c] = await cluster.form(["a", "b", "c"], { preset: "local" });
    await Promise.all([a, b].map((node) => node.map("stock", { policy: "all" }).ready()));
    const counting = Promise.all([a, b].flatMap((n) => KEYS.map((key) => count(n, key, 150))));
    const newcomers = ["d", "e", "f"].map(async (name, i) => {
      await cluster.sleep(300 * i);
      return cluster.launch({ name, preset: "local", seeds: ["a", "b"] });
    });
    await c.leave();
    await c.stop();
    await Promise.all(newcomers);
    await counting;
    await cluster.until(() => KEYS.every((key) => a.map("stock").get(key) === 300));
  });
});
