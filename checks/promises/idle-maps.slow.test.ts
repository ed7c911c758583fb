/**
 * Promise: a node of 0.4 ignores the declarations of idle replicas, and its empty maps stay replicated.
 */
import { VirtualCluster } from "hearsay/sim";
import { expect, test } from "vitest";
import { nodesOf } from "./simulated.mjs";

const makeOld = await nodesOf("0.4.1");

test("an empty map is removed only after the last replica of 0.4.1 has left", async () => {
  const cluster = new VirtualCluster({
    seed: 1,
    makeNode: (options, ports) => (options.name === "old" ? makeOld(options, ports) : undefined),
  });
  await cluster.run(async () => {
    const maps = { holdAll: true, forgetAfterMs: 4000 };
    const nodes = await cluster.form(["old", "new"], { maps });
    const troubles: unknown[] = [];
    for (const node of nodes) node.on("trouble", ({ error }) => troubles.push(error));
    nodes[0].map("m");
    await cluster.sleep("10s");
    expect(nodes.map((node) => node.maps().map(({ name }) => name))).toEqual([["m"], ["m"]]);
    await nodes[0].close();
    await cluster.sleep("10s");
    expect([nodes[1].maps(), troubles]).toEqual([[], []]);
  });
});
