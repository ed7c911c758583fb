/**
 * Promise: nodes of the previous version and today's agree on the owners of updates, while the old ones come and go. All run in today's simulator.
 */
import type { HearsayNode } from "hearsay";
import { VirtualCluster } from "hearsay/sim";
import type { MakeNode } from "hearsay/sim";
import { expect, test } from "vitest";
import { previousNodes } from "./simulated.mjs";

const KEYS = ["a", "b", "c", "d", "e", "f"];
const makeOld = await previousNodes();
const makeNode: MakeNode = (options, ports) => {
  return options.name === "old" ? makeOld(options, ports) : undefined;
};

const ids = (node: HearsayNode) => node.map<number>("ids");

test("each addition and update counts once while an old node comes and goes", async () => {
  const cluster = new VirtualCluster({ seed: 1, makeNode });
  await cluster.run(async () => {
    const given: number[][] = KEYS.map(() => []);
    const count = async (node: HearsayNode, forMs: number): Promise<void> => {
      const endsAt = cluster.now() + forMs;
      const loops = KEYS.map(async (key, i) => {
        for (; cluster.now() < endsAt; await cluster.sleep(300)) {
          const next = i % 2 === 0 ? ids(node).add(key) : ids(node).update(key, (n = 0) => n + 1);
          given[i]?.push((await next) as number);
        }
      });
      await Promise.all(loops);
    };
    const [a, b] = await cluster.form(["a", "b", "bystander"]);
    const counting = Promise.all([count(a, 20_000), count(b, 20_000)]);
    await cluster.sleep("3s");
    const old = await cluster.launch({ name: "old", seeds: ["a"] });
    await count(old, 8000);
    await old.leave();
    await old.stop();
    await counting;
    for (const numbers of given) {
      expect(numbers.toSorted((x, y) => x - y)).toEqual(numbers.map((_, i) => i + 1));
    }
  });
});

test("with a policy, an old node and a new one count together, also after a crash", async () => {
  const cluster = new VirtualCluster({ seed: 2, makeNode });
  await cluster.run(async () => {
    const [a, , old] = await cluster.form(["a", "b", "old"], {}, (node) => {
      node.on("trouble", () => {});
      node.ring("hearsay.maps", { policy: "majority" });
    });
    await cluster.sleep("5s");
    expect([await ids(a).add("id"), await ids(old).add("id")]).toEqual([1, 2]);
    await cluster.kill(old);
    await cluster.sleep("15s");
    expect(await ids(a).add("id")).toBe(3);
  });
});

test("presence, and a map with a policy of its own, are shared with an old node", async () => {
  const cluster = new VirtualCluster({ seed: 1, makeNode });
  await cluster.run(async () => {
    const [a, old, b] = await cluster.form(["a", "old", "b"]);
    const troubles: string[] = [];
    for (const node of [a, b, old]) node.on("trouble", ({ error }) => troubles.push(error.message));
    const [here, there] = [a, old].map((node) => node.map<number>("own", { policy: "majority" }));
    a.presence("lobby").track("ann");
    expect(await here?.add("key")).toBe(1);
    expect(await there?.latest("key")).toBe(1);
    await old.presence("lobby").ready();
    a.presence("lobby").track("bob");
    await cluster.sleep("30s");
    expect(old.presence("lobby").list()).toHaveLength(2);
    expect(troubles).toEqual([]);
  });
});

test("old and new leaders serve each other's calls, and a new policy inherits the old node's numbers", async () => {
  const cluster = new VirtualCluster({ seed: 3, makeNode });
  const troubles: unknown[] = [];
  await cluster.run(async () => {
    const open = (node: HearsayNode, policy: "majority" | "oldest") => {
      node.on("trouble", ({ error }) => troubles.push((error as { code?: string }).code));
      return node.map<number>("own", { policy });
    };
    const old = await cluster.launch({ name: "old" });
    const there = open(old, "majority");
    expect(await there.add("key")).toBe(1);
    const a = await cluster.launch({ name: "a", seeds: ["old"] });
    const here = open(a, "majority");
    expect([await here.add("key"), await here.update("key", (n = 0) => n + 1)]).toEqual([2, 3]);
    await there.close();
    const again = open(old, "majority");
    expect([await again.add("key"), await again.latest("key")]).toEqual([4, 4]);
    await here.close();
    const next = open(await cluster.launch({ name: "b", seeds: ["old"] }), "oldest");
    await next.ready();
    expect(await again.add("key")).toBe(5);
    const [, number] = await Promise.all([old.close(), next.add("key")]);
    expect(number).toBe(6);
  });
  expect(troubles).not.toContain("ERR_MEMORY_LOST");
});
