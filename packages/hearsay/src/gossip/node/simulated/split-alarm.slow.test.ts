/** `silentSeeds` shows a partition of gossip nodes, also after a deployment has replaced them all. */
import { expect, test } from "vitest";
import { around } from "../../../../../simulator/src/network/place.ts";
import { GossipStage } from "../test/gossip-stage.ts";
import type { Listener } from "../test/gossip-stage.ts";
import { PagedList } from "../../../../../simulator/src/test/paged-list.ts";

test.for([true, false])("after a deployment, silent seeds show a partition: %s", (isSplit) =>
  GossipStage.run({ seeds: [], discovery: "kubernetes" }, async (stage) => {
    const { cluster } = stage;
    const names = ["a0", "a1", "b0", "b1"];
    const nodes = await Promise.all(names.map((name) => stage.start(name)));
    const split = () => {
      const zones = ["a", "b"].map((zone) => names.filter((name) => name.startsWith(zone)));
      if (isSplit) cluster.partition(...zones);
    };
    await cluster.sleep("20s");
    split();
    for (const old of nodes.splice(0)) {
      names.push(`${old.name}-new`);
      const node = await stage.start(`${old.name}-new`, {}, split);
      await node.gossip.ready();
      nodes.push(node);
      await old.gossip.close();
      names.shift();
      cluster.links.cut(around(old.name));
    }
    await cluster.sleep("90s");
    for (let i = 0; i < 10; i++) {
      expect(nodes.map(({ gossip }) => gossip.stats().silentSeeds > 0)).toEqual(
        nodes.map(() => isSplit),
      );
      await cluster.sleep("10s");
    }
  }),
);

// The shipped alert fires when one node has silent seeds for five minutes without a gap.
test.for([
  { change: "deployment", exit: "close" },
  { change: "deployment", exit: "kill" },
  { change: "scale-down", exit: "close" },
  { change: "scale-down", exit: "kill" },
])("the alert stays quiet in a $change by $exit, although the list lags", ({ change, exit }) =>
  GossipStage.run({ seeds: [] }, async (stage) => {
    const { cluster } = stage;
    const list = new PagedList(cluster, { lagMs: 30_000 });
    const nodes: Listener[] = [];
    const start = async (name: string) => {
      list.add(name);
      nodes.push(await stage.start(name, { discovery: list.provider }));
    };
    const quietAt = new Map<Listener, number>();
    const scrape = async () => {
      await cluster.sleep("15s");
      for (const node of nodes) {
        if (node.gossip.stats().silentSeeds === 0 || !quietAt.has(node))
          quietAt.set(node, cluster.now());
        expect(cluster.now() - quietAt.get(node)!).toBeLessThan(300_000);
      }
    };
    for (let i = 0; i < 12; i++) await start(`old${i}`);
    await cluster.sleep("90s");
    for (let i = 0; i < 10; i++) {
      if (change === "deployment") await start(`new${i}`);
      const { name, gossip } = nodes.shift()!;
      await (exit === "kill" ? cluster.kill(name) : gossip.close());
      list.remove(name);
      cluster.links.cut(around(name));
      await scrape();
    }
    for (let i = 0; i < 20; i++) await scrape();
    expect(nodes.filter(({ gossip }) => gossip.stats().silentSeeds > 0)).toEqual([]);
  }),
);
