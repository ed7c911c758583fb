/** Closing a map, a set or a counter loses nothing. */
import { describe, expect, test } from "vitest";
import type { HearsayNode } from "../../../node/node.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

const network = { latencyMs: [5, 20] } as const;
const maps = { snapshots: "data" };

interface Pair {
  readonly cluster: VirtualCluster;
  readonly a: HearsayNode;
  readonly b: HearsayNode;
  readonly troubles: string[];
  readonly hasSnapshot: (node: HearsayNode) => boolean;
}

/** Two nodes that share the map "m", and have a snapshot of it. */
async function withPair(tell: (pair: Pair) => Promise<void>): Promise<void> {
  const cluster = new VirtualCluster({ seed: 1, network });
  await cluster.run(async () => {
    const [a, b] = await cluster.form(["a", "b"], { maps });
    const troubles: string[] = [];
    for (const node of [a, b]) node.on("trouble", ({ error }) => troubles.push(error.message));
    await Promise.all([a, b].map((node) => node.map("m").ready()));
    await a.map("m").set("old", 1);
    await cluster.sleep("40s");
    const hasSnapshot = ({ name }: HearsayNode): boolean =>
      cluster.disk(name).files.includes("data/m");
    await tell({ cluster, a, b, troubles, hasSnapshot });
  });
}

test.each([true, false])(
  "a script that writes and closes loses nothing; awaited: %s",
  async (isAwaited) => {
    const cluster = new VirtualCluster({ seed: 1, network });
    await cluster.run(async () => {
      const server = await cluster.launch({ name: "server" });
      const [flags, tags, hits] = [server.map("flags"), server.set("tags"), server.counter("hits")];
      const script = await cluster.launch({ name: "script", seeds: ["server"] });
      await script.map("flags").set("checkout", "new");
      await script.set("tags").add("new");
      await script.counter("hits").add(5);
      const own = [script.map("flags"), script.set("tags"), script.counter("hits")];
      const closed = Promise.all(own.map((shared) => shared.close()));
      await (isAwaited ? closed : script.stop());
      await cluster.kill(script);
      expect([flags.get("checkout"), tags.size, hits.value]).toEqual(["new", 1, 5]);
    });
  },
);

describe("close keeps the snapshot", () => {
  test("and the rows, if no other node confirms the last write", () =>
    withPair(async ({ cluster, a, troubles }) => {
      cluster.partition(["a"], ["b"]);
      await a.map("m").set("k", 2);
      await a.map("m").close();
      expect(troubles).toEqual([]);
      await a.map("m").ready();
      expect(a.map("m").get("k")).toBe(2);
    }));

  test("of both replicas, if they close in turn", () =>
    withPair(async ({ a, b, hasSnapshot, troubles }) => {
      await a.map("m").close();
      await b.map("m").close();
      expect([hasSnapshot(a), hasSnapshot(b), troubles]).toEqual([true, true, []]);
    }));

  test("of holders that close at the same time", () =>
    withPair(async ({ a, b, hasSnapshot, troubles }) => {
      await a.map("m").set("k", 2);
      await Promise.all([a, b].map((node) => node.map("m").close()));
      expect([hasSnapshot(a), hasSnapshot(b), troubles]).toEqual([true, true, []]);
    }));

  test("that has just brought back a key which no other node has", () =>
    withPair(async ({ cluster, a, b, hasSnapshot }) => {
      cluster.partition(["a"], ["b"]);
      await a.map("m").set("k", 2);
      await a.map("m").close();
      // Until then, the session would still deliver the key.
      await cluster.until(() =>
        a.members().every(({ name, state }) => name === "a" || state === "dead"),
      );
      cluster.repair();
      await a.join(cluster.node("b").address);
      await a.map("m").ready();
      await a.map("m").close();
      // The other node may have fetched the key from the snapshot already.
      expect(hasSnapshot(a) || b.map("m").get("k") === 2).toBe(true);
    }));
});

test("a map that is opened again while it is being closed goes on", () =>
  withPair(async ({ cluster, a, b, hasSnapshot }) => {
    await a.map("m").set("before", 2);
    const closed = a.map("m").close();
    await a.map("m").set("after", 3);
    await Promise.all([closed, a.map("m").ready()]);
    await b.map("m").set("of b", 4, { copies: 1 });
    await cluster.sleep("1s");
    expect([a.map("m").size, b.map("m").size, hasSnapshot(a)]).toEqual([4, 4, true]);
  }));

test("a node whose writes are old stops within 0.25 s and without trouble, also when it is cut off", () =>
  withPair(async ({ cluster, a, troubles }) => {
    cluster.partition(["a"], ["b"]);
    const began = cluster.now();
    await a.stop();
    expect([cluster.now() - began <= 250, troubles]).toEqual([true, []]);
  }));

test("a node that has long had no other holder hands on all that it has written meanwhile", async () => {
  const cluster = new VirtualCluster({ seed: 1, network });
  await cluster.run(async () => {
    const options = { maps: { antiEntropy: { intervalMs: 3_600_000 } } };
    const [a, b] = await cluster.form(["a", "b"], options);
    await Promise.all([a, b].map((node) => node.map("m").ready()));
    await b.map("m").close();
    for (let i = 0; i < 20; i++) {
      await a.map("m").set(`${i}`, i);
      await cluster.sleep("1s");
    }
    const reopened = b.map("m");
    await a.map("m").close();
    expect(reopened.size).toBe(20);
  });
});
