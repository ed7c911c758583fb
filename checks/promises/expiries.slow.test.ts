/** Keys expire in a cluster that is being upgraded. Both versions keep and drop the same tombstones. */
import { GossipNode } from "hearsay/gossip";
import { VirtualCluster } from "hearsay/sim";
import { expect, test } from "vitest";
import { previousGossip, previousNodes } from "./simulated.mjs";

const makeOld = await previousNodes();
const { GossipNode: OldGossipNode } = await previousGossip();

test.for(["createNode", "createGossip"])(
  "%s: both versions agree, and fall quiet",
  async (kind) => {
    const cluster = new VirtualCluster({
      seed: 1,
      makeNode(given, ports) {
        const isOld = given.name === "old";
        if (kind === "createNode") return isOld ? makeOld(given, ports) : undefined;
        // The cluster only starts and stops this node, and both kinds have these methods.
        return new (isOld ? OldGossipNode : GossipNode)(
          { name: given.name ?? "", seeds: ["a"] },
          ports,
        ) as never;
      },
    });
    await cluster.run(async () => {
      const nodes = ["a", "b", "old"].map((name) => cluster.createNode({ name, seeds: ["a"] }));
      for (const node of nodes) await node.start();
      const maps = nodes.map((node) => node.map("nonces"));
      const write = async (prefix: string) => {
        for (let i = 0; i < 1200; i++) await maps[0]?.set(`${prefix}${i}`, i, { ttlMs: 10_000 });
        await cluster.sleep("1s");
      };
      const idleBytes = async () => {
        const sent = () => nodes.reduce((sum, node) => sum + node.stats().totalBytesSent, 0);
        const before = sent();
        await cluster.sleep("30s");
        return sent() - before;
      };
      await cluster.sleep("30s");
      const baseline = await idleBytes();
      cluster.partition(["a", "b"], ["old"]);
      await maps[2]?.set("ban", "for good");
      await cluster.sleep("5s");
      await maps[0]?.set("ban", "for ten seconds", { ttlMs: 10_000 });
      await cluster.sleep("2m");
      cluster.repair();
      await cluster.sleep("1m");
      expect(maps.map((map) => map.has("ban"))).toEqual([false, false, false]);
      await write("mixed");
      expect(maps.map(({ size }) => size)).toEqual([1200, 1200, 1200]);
      await cluster.sleep("2m");
      expect(maps.map((map) => [map.size, map.view().deleted])).toEqual(maps.map(() => [0, 1201]));
      expect(await idleBytes()).toBeLessThan(2 * baseline);
      await nodes[2]?.close();
      await write("upgraded");
      await cluster.sleep("2m");
      expect(maps.slice(0, 2).map((map) => map.view().deleted)).toEqual([2401, 2401]);
    });
  },
);
