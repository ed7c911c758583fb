import { expect, test } from "vitest";
import { VirtualCluster } from "../../../../../simulator/src/index.ts";

test("the view of HyParView lists its passive peers apart from its neighbours", async () => {
  const cluster = new VirtualCluster();
  const nodes = await cluster.form(
    [..."abcdefgh"],
    { topics: { overlay: "hyparview" } },
    (node) => {
      node.topic("news", { delivery: "flood" }).subscribe(() => {});
    },
  );
  await cluster.sleep("5s");
  const node = cluster.node("a");
  const { neighbours = [], passive = [] } = node.overlay() ?? {};
  const spare = nodes
    .filter((other) => other !== node && !neighbours.some(({ name }) => name === other.name))
    .map(({ name, address }) => ({ name, address }));
  expect(passive.length).toBeGreaterThan(0);
  expect(spare).toEqual(expect.arrayContaining([...passive]));
});
