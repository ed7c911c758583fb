/**
 * Many nodes update one key: they take turns.
 * @module
 */
import { expect, test } from "vitest";
import { sized } from "../../../../../../scripts/gate.mjs";
import type { HearsayNode } from "../../../node/node.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

const stock = (node: HearsayNode) => node.map<number>("stock", { policy: "all" });

test.each(["all", "majority"] as const)(
  "with the policy %s, each of many nodes runs its function once",
  { timeout: 1_800_000 },
  async (policy) => {
    const names = Array.from({ length: sized(16, 150) }, (_, i) => `n${i}`);
    const cluster = new VirtualCluster({ seed: 1, network: { latencyMs: [0.5, 1.5] } });
    await cluster.run(async () => {
      const nodes = await cluster.form(names, {}, (node) => {
        node.ring("hearsay.maps", { policy });
        stock(node);
      });
      await cluster.sleep("5s");
      let runs = 0;
      const next = (pieces = 0): number => (runs++, pieces + 1);
      const counts = await Promise.all(nodes.map((node) => stock(node).update("tea", next)));
      expect(new Set(counts).size).toBe(names.length);
      expect(runs).toBe(names.length);
    });
  },
);

test("a far node gets its turn while near ones update and add without a break", async () => {
  const cluster = new VirtualCluster({ seed: 2 });
  await cluster.run(async () => {
    const near = await cluster.form(["a", "b", "c"], {}, stock);
    await stock(near[0]).add("tea");
    const far = await cluster.launch({ name: "far", seeds: ["a"] }, stock);
    cluster.links.setLatency(100, { kind: "nodes", names: ["far"] });
    const end = new AbortController();
    const loops = near.map(async (node, i) => {
      for (; !end.signal.aborted; await cluster.sleep(10)) {
        await (i === 0 ? stock(node).add("tea") : stock(node).update("tea", (n = 0) => n + 1));
      }
    });
    let runs = 0;
    for (let i = 0; i < 3; i++) await stock(far).update("tea", (n = 0) => (runs++, n + 1));
    end.abort();
    await Promise.all(loops);
    expect(runs).toBe(3);
  });
});

test("a caller that throws holds up no other, and one that hangs does so for a second", async () => {
  const cluster = new VirtualCluster({ seed: 3 });
  await cluster.run(async () => {
    const [a, b] = await cluster.form(["a", "b", "c"], {}, stock);
    await stock(a).add("tea");
    const waitedMs = async (fn: () => Promise<never>): Promise<number> => {
      stock(a)
        .update("tea", fn)
        .catch(() => {});
      await cluster.sleep(20);
      const began = cluster.now();
      await stock(b).add("tea");
      return Math.round((cluster.now() - began) / 100) * 100;
    };
    expect(await waitedMs(() => Promise.reject(new Error("sold out")))).toBe(0);
    expect(await waitedMs(() => new Promise(() => {}))).toBe(1000);
  });
});
