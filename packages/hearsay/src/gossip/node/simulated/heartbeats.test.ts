/** What idle gossip nodes send, and how soon they notice a silent neighbour. */
import { expect, test } from "vitest";
import { simulated } from "../test/gossip-maps.ts";
import type { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

async function pair(cluster: VirtualCluster) {
  const quiet = { hyparview: { shuffleIntervalMs: 0 }, repair: { intervalMs: 600_000 } };
  const nodes = ["a", "b"].map((name) => cluster.createGossip({ name, seeds: ["a"], ...quiet }));
  for (const node of nodes) await node.start();
  await cluster.sleep("11s");
  return nodes;
}

test(
  "an idle link carries one heartbeat each way in 4 s, and no ping",
  simulated(async (cluster) => {
    const HEARTBEAT_BYTES = 9;
    const nodes = await pair(cluster);
    const sent = () => nodes.map((node) => node.stats().streamBytesSent);
    const before = sent();
    await cluster.sleep("40s");
    expect(sent()).toEqual(before.map((bytes) => bytes + 10 * HEARTBEAT_BYTES));
  }),
);

test.each([0, 900, 1900, 2900, 3900])(
  "a neighbour survives a pause of 3.9 s, but not 8 s of silence (phase %i ms)",
  (phase) =>
    simulated(async (cluster) => {
      const nodes = await pair(cluster);
      const removed: string[] = [];
      for (const node of nodes) node.on("neighbourDown", ({ name }) => removed.push(name));
      await cluster.sleep(phase);
      for (const name of ["b", "a"]) {
        cluster.pause(name, 3900);
        await cluster.sleep("12s");
      }
      expect(removed).toEqual([]);
      cluster.partition(["a"], ["b"]);
      await cluster.sleep("8s");
      expect(removed.sort()).toEqual(["a", "b"]);
    })(),
);
