/** Nodes with more maps than one round compares, and than one window hands over. */
import { expect, test } from "vitest";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

const namesOf = (count: number): string[] => Array.from({ length: count }, (_, i) => `m${i}`);

test("the few maps that have changed are repaired first", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  const names = namesOf(1500);
  const changed = names.filter((_, i) => i % 15 === 0);
  // Without pushed changes, only the rounds repair the maps.
  const maps = { antiEntropy: { newsFanout: 0 } };
  await cluster.run(async () => {
    const a = await cluster.launch({ name: "a", maps });
    const b = await cluster.launch({ name: "b", seeds: ["a"], maps });
    await Promise.all([a, b].flatMap((node) => names.map((name) => node.map(name).ready())));
    await cluster.sleep("20s");
    for (const name of changed) await a.map(name).set("k", 1);
    await cluster.sleep("6s");
    expect(changed.filter((name) => !b.map(name).has("k"))).toEqual([]);
  });
});

test("a thousand maps merge within two seconds after a partition", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  const names = namesOf(1000);
  await cluster.run(async () => {
    const [a, b] = await cluster.form(["a", "b"]);
    await Promise.all([a, b].flatMap((node) => names.map((name) => node.map(name).ready())));
    cluster.partition(["a"], ["b"]);
    await cluster.sleep("30s");
    for (const name of names) await a.map(name).set("k", 1);
    cluster.repair();
    await cluster.until(() =>
      b.members().some(({ name, state }) => name === "a" && state === "alive"),
    );
    await cluster.sleep("2s");
    expect(names.filter((name) => !b.map(name).has("k")).length).toBe(0);
  });
});

test("the error at the limit does not advise closing maps", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  const node = cluster.createNode({ name: "a" });
  for (const name of namesOf(16_384)) node.map(name);
  expect(() => node.map("another")).toThrow(/16384 maps.*Use one map with key prefixes/u);
});
