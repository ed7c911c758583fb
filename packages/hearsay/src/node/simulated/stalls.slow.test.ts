/** A shutdown during which the node's own process is stalled. */
import { expect, test } from "vitest";
import { VirtualCluster } from "../../../../simulator/src/index.ts";

const network = { latencyMs: [0.3, 3] } as const;

test.for(["close", "leave"] as const)(
  "%s() reports no timeout after a short stall",
  async (method) => {
    for (const afterMs of [1, 6, 12, 20]) {
      const cluster = new VirtualCluster({ seed: 3, network });
      const reports: string[] = [];
      await cluster.run(async () => {
        await cluster.form(["a", "b", "c"], { seeds: ["a"] }, (node) => {
          node.topic("t").subscribe(() => {});
          node.ring("r", { policy: "majority" });
          node.map("m");
        });
        await cluster.sleep("8s");
        const node = cluster.node("c");
        node.on("trouble", ({ error }) => reports.push(error.message));
        await node.topic("t").publish(1);
        await node.map("m").set("k", 1);
        cluster.setTimeout(() => cluster.pause("c", 1300), afterMs);
        await node[method]();
      });
      expect(reports, `a stall after ${afterMs} ms`).toEqual([]);
      await cluster.close();
    }
  },
);
