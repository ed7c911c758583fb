/** The accuracy that the manual states for the aggregates of both kinds of node. */
import { describe, expect, test } from "vitest";
import { simulated } from "../../node/test/gossip-maps.ts";
import type { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

const NODES = 20;
/** The node at each index contributes that index. */
const MEAN = (NODES - 1) / 2;
const DEVIATION = Math.sqrt((NODES * NODES - 1) / 12);

describe.each([
  { kind: "createNode", epochMs: 4000 },
  { kind: "plumtree", epochMs: 6000 },
  { kind: "pushpull", epochMs: 6000 },
] as const)("$kind", ({ kind, epochMs }) => {
  /** Starts the nodes, and collects the absolute errors of all results after the first 20 s. */
  async function form(cluster: VirtualCluster) {
    const errors: { mean: number; count: number }[] = [];
    const start = async (i: number, name: string, seed: string) => {
      const options = { name, seeds: [seed] };
      const node =
        kind === "createNode"
          ? cluster.createNode(options)
          : cluster.createGossip({ ...options, protocol: kind });
      await node.start();
      await node.ready();
      node
        .aggregate("index", () => i)
        .subscribe(({ mean, count = 0 }) => {
          errors.push({ mean: Math.abs(mean - MEAN), count: Math.abs(count - NODES) });
        });
      return node;
    };
    const nodes = [];
    for (let i = 0; i < NODES; i++) nodes.push(await start(i, `n${i}`, "n0"));
    await cluster.sleep("20s");
    errors.length = 0;
    return { nodes, errors, start };
  }

  test(
    "without loss, the mean is within 1% and the count within 5%",
    simulated(
      async (cluster) => {
        const { errors } = await form(cluster);
        await cluster.sleep(5 * epochMs);
        expect(errors.length).toBeGreaterThan(4 * NODES);
        expect(
          errors.filter(({ mean, count }) => !(mean < 0.01 * MEAN && count < 0.05 * NODES)),
        ).toEqual([]);
      },
      { network: { latencyMs: [20, 25] } },
    ),
  );

  test(
    "with 5% packet loss, nine of ten results are within 10%",
    simulated(
      async (cluster) => {
        const { errors } = await form(cluster);
        await cluster.sleep(50 * epochMs);
        expect(errors.length).toBeGreaterThan(45 * NODES);
        const good = errors.filter(
          ({ mean, count }) => mean < 0.1 * DEVIATION && count < 0.1 * NODES,
        );
        expect(good.length / errors.length).toBeGreaterThan(0.9);
      },
      { network: { latencyMs: [1, 3], loss: 0.05 } },
    ),
  );

  test(
    "in a rolling deployment, the count misses only the nodes of the last two epochs",
    simulated(async (cluster) => {
      const { nodes, errors, start } = await form(cluster);
      // One node is replaced in each epoch.
      for (const [i, node] of nodes.entries()) {
        await node.close();
        await start(i, `new${i}`, i === 0 ? "n1" : "new0");
        await cluster.sleep(epochMs + 100);
      }
      expect(errors.length).toBeGreaterThan(15 * NODES);
      expect(errors.filter(({ count }) => !(count < 2 + 0.05 * NODES))).toEqual([]);
    }),
  );
});
