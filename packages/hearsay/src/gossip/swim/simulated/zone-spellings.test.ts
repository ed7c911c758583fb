/** The zones of `createNode`, which come from tags. */
import { expect, test } from "vitest";
import { simulated } from "../../node/test/gossip-maps.ts";
import type { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

/** Starts a node for each zone, and collects the `trouble` events of the first node. */
async function form(cluster: VirtualCluster, zones: string[], options: { zoneTag?: false } = {}) {
  const nodes = zones.map((zone, i) =>
    cluster.createNode({ name: `n${i}`, seeds: ["n0"], tags: { zone }, ...options }),
  );
  const troubles: string[] = [];
  nodes[0]!.on("trouble", ({ error }) => troubles.push(`${error.code}: ${error.message}`));
  for (const node of nodes) await node.start();
  await cluster.sleep("5s");
  return { nodes, troubles };
}

test(
  "each other spelling of a node's zone is reported once",
  simulated(async (cluster) => {
    const { nodes, troubles } = await form(cluster, ["eu", "eu", "us", "EU", "EU"]);
    expect(troubles).toEqual([
      expect.stringMatching(/^ERR_OPTION: member "n\d" has the zone "EU", and this node has "eu"/u),
    ]);
    await nodes[1]!.setTags({ zone: "eu\n" });
    await cluster.sleep("5s");
    expect(troubles.slice(1)).toEqual([
      expect.stringContaining(String.raw`"n1" has the zone "eu\n"`),
    ]);
  }),
);

test(
  "a node that ignores zones reports no spelling",
  simulated(async (cluster) => {
    expect((await form(cluster, ["eu", "EU"], { zoneTag: false })).troubles).toEqual([]);
  }),
);
