/** Serf queries between nodes of the previous release and today's. */
import { HearsayNode } from "hearsay";
import { resolveNodeOptions } from "hearsay/internal";
import { VirtualCluster } from "hearsay/sim";
import { expect, test } from "vitest";
import { previousNodes } from "./simulated.mjs";

const makeOld = await previousNodes();

test("old and new members answer each query once, and an old sender gets lost responses", async () => {
  const cluster = new VirtualCluster({
    seed: 1,
    makeNode: (options, ports) =>
      options.name === "old"
        ? makeOld(options, ports)
        : new HearsayNode(resolveNodeOptions(options), ports),
  });
  await cluster.run(async () => {
    const nodes = await cluster.form(["old", "a", "b", "c"]);
    let handled = 0;
    for (const node of nodes) node.serf.on("query", (query) => void query.respond(`${++handled}`));
    for (const node of nodes) {
      expect(await node.serf.query("task", "", { acks: true }).all()).toHaveLength(4);
    }
    cluster.links.setLoss(0.05);
    for (let i = 0; i < 30; i++) expect(await nodes[0].serf.query("task").all()).toHaveLength(4);
    expect(handled).toBe(34 * 4);
  });
});
