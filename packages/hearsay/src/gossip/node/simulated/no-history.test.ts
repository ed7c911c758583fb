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

test.for([1, 2])("five nodes replay nothing that a third node relays late, seed %i", (seed) => {
  const cluster = new VirtualCluster({ seed });
  return cluster.run(async () => {
    const names = ["n0", "n1", "n2", "n3", "n4"];
    const nodes = names.map((name) => cluster.createGossip({ name, seeds: names.slice(0, 3) }));
    const [publisher, subscriber] = [nodes[3]!, nodes[4]!];
    await Promise.all(nodes.map((node) => node.start()));
    await cluster.sleep("5s");
    cluster.partition(["n3"], ["n0", "n1", "n2", "n4"]);
    for (let i = 0; i < 4; i++) {
      await publisher.topic("t").publish("old");
      await cluster.sleep("1s");
    }
    const got: unknown[] = [];
    subscriber.topic("t", { history: false }).subscribe(({ value }) => got.push(value));
    await publisher.topic("t").publish("new");
    await cluster.sleep("2s");
    cluster.repair();
    await cluster.until(() => subscriber.stats().delivered === 5);
    expect([got, subscriber.stats().missed]).toEqual([["new"], 0]);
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
      cluster.links.setLatency(100);
      await cluster.sleep("4s");
      const got = subscribe();
      const bytes = b.stats().totalBytesReceived;
      const value = "new".repeat(1000);
      await a.topic("t").publish(value);
      cluster.repair();
      await cluster.until(() => b.stats().totalBytesReceived > bytes + value.length);
      expect(got).toEqual([]);
      if (end === "closes") await a.close();
      if (end === "crashes") cluster.kill("a");
      await cluster.until(() => b.stats().delivered === 1);
      expect(got).toEqual([value]);
    });
  },
);
