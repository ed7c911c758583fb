/** A node of the previous release and today's notice that their cluster names differ. */
import { VirtualCluster, VirtualDatabase } from "hearsay/sim";
import { expect, test } from "vitest";
import { previousNodes } from "./simulated.mjs";

const makeOld = await previousNodes();

test("a node without the name of an old application takes no lock in a partition", async () => {
  const cluster = new VirtualCluster({
    seed: 1,
    makeNode: (options, ports) => (options.name === "old" ? makeOld(options, ports) : undefined),
  });
  const database = new VirtualDatabase(cluster);
  const holders: string[] = [];
  await cluster.run(async () => {
    const old = await cluster.launch({ name: "old", database, cluster: "shop" });
    const agent = await cluster.launch({ name: "agent", database });
    for (const node of [old, agent]) node.on("trouble", () => {});
    await Promise.all([old.ready(), agent.ready()]);
    await agent.join("old");
    await cluster.sleep("2s");
    cluster.partition(["old"], ["agent"]);
    for (const node of [old, agent])
      void node.acquireLock("migration").then(() => holders.push(node.name));
    await cluster.sleep("1m");
  });
  expect(holders).toEqual(["old"]);
});
