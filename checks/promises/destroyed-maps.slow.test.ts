/** `destroy()` also empties the replicas of the previous release, which know nothing of it. */
import { GossipNode } from "hearsay/gossip";
import { VirtualCluster } from "hearsay/sim";
import { expect, test } from "vitest";
import { previousGossip, previousNodes } from "./simulated.mjs";

const makeOld = await previousNodes();
const { GossipNode: OldGossipNode } = await previousGossip();

test.for(["createNode", "createGossip"])("%s: both versions forget the data", async (kind) => {
  const cluster = new VirtualCluster({
    seed: 1,
    makeNode(given, ports) {
      const isOld = given.name === "old";
      if (kind === "createNode") return isOld ? makeOld(given, ports) : undefined;
      const options = { name: given.name ?? "", seeds: ["a"] };
      return new (isOld ? OldGossipNode : GossipNode)(options, ports) as never;
    },
  });
  await cluster.run(async () => {
    const nodes = ["a", "b", "old"].map((name) => cluster.createNode({ name, seeds: ["a"] }));
    for (const node of nodes) await node.start();
    const others = kind === "createNode" ? nodes : [];
    const open = () => ({
      maps: nodes.map((node) => node.map("m")),
      sets: others.map((node) => node.set("s")),
      counters: others.map((node) => node.counter("c")),
    });
    const write = async (key: string) => {
      const { maps, sets, counters } = open();
      await Promise.all([maps[2]?.set(key, 1), sets[2]?.add(key), counters[2]?.add(1)]);
      await cluster.sleep("10s");
    };
    const counts = () => {
      const { maps, sets, counters } = open();
      return new Set([
        ...[...maps, ...sets].map(({ size }) => size),
        ...counters.map((c) => c.value),
      ]);
    };
    await write("seen");
    cluster.partition(["a", "b"], ["old"]);
    await write("unseen");
    for (const [first] of Object.values(open())) await first?.destroy();
    cluster.repair();
    await cluster.sleep("1m");
    expect(counts()).toEqual(new Set([0]));
    await write("new");
    expect(counts()).toEqual(new Set([1]));
  });
});
