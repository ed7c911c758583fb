import { expect, test } from "vitest";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";
import { VirtualDatabase } from "../../../../../simulator/src/programs/virtual-database.ts";

test.for(["in memory", "with a database"])(
  "5,000 ticks that are due together all run once: %s",
  async (level) => {
    const cluster = new VirtualCluster({ seed: 1 });
    const options = level === "in memory" ? {} : { database: new VirtualDatabase(cluster) };
    const customers = [...Array(5000).keys()];
    const runs: number[] = [];
    const troubles: string[] = [];
    await cluster.run(async () => {
      const nodes = await cluster.form(["a", "b", "c"], options);
      for (const node of nodes) node.on("trouble", ({ error }) => troubles.push(error.message));
      const rings = nodes.map((node) => node.ring("cron"));
      await cluster.sleep("20s");
      const calls = rings.flatMap((ring) =>
        customers.map(async (customer) => {
          if (await ring.once(`invoice ${customer}`, { ttlMs: 30_000 })) runs.push(customer);
        }),
      );
      await Promise.all(calls);
    });
    expect(runs.toSorted((a, b) => a - b)).toEqual(customers);
    expect(troubles).toEqual([]);
  },
);
