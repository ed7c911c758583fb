/** More callers than a node has places for joins, with default options. */
import { expect, test } from "vitest";
import { hasTurn } from "../../../../../../scripts/gate.mjs";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

test("all nodes of a large cluster add to one key at once", async () => {
  const names = Array.from({ length: hasTurn(5) ? 500 : 135 }, (_, i) => `n${i}`);
  const cluster = new VirtualCluster({ seed: 1, network: { latencyMs: [0.5, 1.5] } });
  await cluster.run(async () => {
    for (const name of names) {
      await cluster.launch({ name, seeds: names.slice(0, 3) }, (node) => void node.map("views"));
      await cluster.sleep(10);
    }
    const { nodes } = cluster;
    while (nodes.some((node) => node.members().length < names.length)) await cluster.sleep("1s");
    await cluster.sleep("5s");
    const counts = await Promise.all(nodes.map((node) => node.map<number>("views").add("page")));
    expect(counts.toSorted((a, b) => a - b)).toEqual(names.map((_, i) => i + 1));
  });
});
