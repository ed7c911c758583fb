/** `history: false` on a gossip node, when messages have waited in a stalled connection. */
import { expect, test } from "vitest";
import { VirtualCluster } from "../../../../../simulator/src/index.ts";

async function startPair(cluster: VirtualCluster, protocol: "plumtree" | "pushpull" = "plumtree") {
  const create = (name: string) => cluster.createGossip({ name, seeds: ["a", "b"], protocol });
  const [a, b] = [create("a"), create("b")];
  await Promise.all([a.start(), b.start()]);
  await cluster.sleep("5s");
  const subscribe = (): unknown[] => {
    const got: unknown[] = [];
    b.topic("t", { history: false }).subscribe(({ value }) => got.push(value));
    return got;
  };
  return { a, b, subscribe };
}

test.for([
  ["plumtree", 4],
  ["plumtree", 20],
  ["plumtree", 60],
  ["pushpull", 4],
] as const)("%s replays nothing after a partition of %i s", ([protocol, seconds]) => {
  const cluster = new VirtualCluster({ seed: 1 });
  return cluster.run(async () => {
    const { a, b, subscribe } = await startPair(cluster, protocol);
    cluster.partition(["a"], ["b"]);
    for (let i = 0; i < seconds; i++) {
      await a.topic("t").publish("old");
      await cluster.sleep("1s");
    }
    const got = subscribe();
    await a.topic("t").publish("new");
    await cluster.sleep("2s");
    cluster.repair();
    await cluster.until(() => b.stats().delivered === seconds + 1);
    expect([got, b.stats().missed]).toEqual([["new"], 0]);
  });
});

test.for(["stays", "closes", "crashes"])(
  "a new message arrives from a slow clock whose node %s",
  (end) => {
    const cluster = new VirtualCluster({ seed: 1 });
    return cluster.run(async () => {
      const { a, b, subscribe } = await startPair(cluster);
      cluster.partition(["a"], ["b"]);
      cluster.drift("a", -0.4);
      await cluster.sleep("4s");
      const got = subscribe();
      await a.topic("t").publish("new");
      cluster.repair();
      await cluster.until(() => b.stats().drops.doubtfulAge === 1);
      if (end === "closes") await a.close();
      if (end === "crashes") cluster.kill("a");
      await cluster.until(() => b.stats().delivered === 1);
      expect(got).toEqual(["new"]);
    });
  },
);
