import { expect, test } from "vitest";
import { VirtualCluster } from "../../../../../simulator/src/index.ts";

test("a node that learns of several replicas at once holds their map", async () => {
  for (let seed = 1; seed <= 120; seed++) {
    const cluster = new VirtualCluster({ seed, network: { latencyMs: [0.1, 20] } });
    await cluster.run(async () => {
      const options = { maps: { holdAll: true }, preset: "local" } as const;
      const first = await cluster.launch({ name: "a", ...options });
      const seeds = [first.address];
      const others = await Promise.all(
        ["b", "c", "d"].map(async (name) => {
          await cluster.sleep(cluster.random() * 60);
          return cluster.launch({ name, seeds, ...options });
        }),
      );
      for (const node of [first, ...others]) node.topic("t").subscribe(() => {});
      while (others.some((node) => node.members().length < 4)) await cluster.sleep(5);
      await first.map("m").set("k", 1, { copies: 1 });
      await cluster.sleep("3s");
      expect(others.map((node) => node.maps().length)).toEqual([1, 1, 1]);
    });
  }
});
