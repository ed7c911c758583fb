/** With discovery, maps wait for the readiness of their node. */
import { expect, test } from "vitest";
import { VirtualCluster } from "../../../../../simulator/src/index.ts";

test.for([1, 2, 3, 4, 5, 6, 7, 8])(
  "instances that start together get the data of a replica: seed %d",
  async (seed) => {
    const cluster = new VirtualCluster({ seed, network: { latencyMs: [0.2, 2] } });
    await cluster.run(async () => {
      const old = await cluster.launch({ name: "old", discovery: "auto" });
      await old.map("flags").set("checkout", "chosen");
      await old.set("users").add("ann");
      await old.counter("hits").add(3);
      await cluster.sleep("6s");
      const start = async (name: string): Promise<unknown[]> => {
        await cluster.sleep(3 * cluster.random());
        const node = await cluster.launch({ name: `${name}-${seed}`, discovery: "auto" });
        const [flags, users, hits] = [node.map("flags"), node.set("users"), node.counter("hits")];
        return Promise.all([
          flags.ready().then(() => flags.get("checkout")),
          users.ready().then(() => users.has("ann")),
          hits.ready().then(() => hits.value),
        ]);
      };
      const seen = await Promise.all(["ann", "bob", "cee"].map(start));
      expect(seen).toEqual(Array.from(seen, () => ["chosen", true, 3]));
    });
  },
);

test("the map of a lone first instance is ready when the node is", async () => {
  const cluster = new VirtualCluster();
  const node = await cluster.launch({ name: "a", discovery: "auto" });
  const order: string[] = [];
  await cluster.run(async () => {
    const map = node
      .map("flags")
      .ready()
      .then(() => order.push("map"));
    await node.ready();
    await cluster.sleep(1);
    order.push("1 ms after the node");
    await map;
  });
  expect(order).toEqual(["map", "1 ms after the node"]);
});
