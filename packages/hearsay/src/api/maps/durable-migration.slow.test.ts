/** An existing map becomes durable by a rolling deployment. */
import { expect, test } from "vitest";
import { seeds } from "../../../../../scripts/gate.mjs";
import type { ReplicatedMap } from "./map.ts";
import { contentsOf, failureOf, simulate } from "./test/durable-cluster.ts";
import type { DurableCluster } from "./test/durable-cluster.ts";

async function plain({ node }: DurableCluster, name: string): Promise<ReplicatedMap<number>> {
  const map = (await node(name)).map<number>("m");
  await map.ready();
  return map;
}

test.for(seeds(2, 20))("both kinds of replicas see all writes, and none is lost: seed %d", (seed) =>
  simulate(async (scene) => {
    const { cluster, replica, troubles } = scene;
    const [one, two] = [await plain(scene, "old-1"), await plain(scene, "old-2")];
    await Promise.all(Array.from({ length: 1200 }, (_, i) => one.set(`k${i}`, i)));
    await one.set("brief", 1, { ttlMs: 60_000 });
    await one.add("invoice", 5);
    await cluster.sleep("1s");

    const first = await replica("new-1");
    expect([first.size, first.view().isMigrating]).toEqual([1202, true]);
    await Promise.all([
      first.set("k1", -1),
      first.delete("k2"),
      two.set("k3", -3),
      two.delete("k4"),
    ]);
    await cluster.sleep(100);
    for (const map of [first, one, two]) {
      expect([1, 2, 3, 4].map((i) => map.get(`k${i}`))).toEqual([-1, undefined, -3, undefined]);
    }
    expect(await failureOf(first.add("invoice", 1, { timeoutMs: 500 }))).toMatchObject({
      code: "ERR_TIMEOUT",
      message: expect.stringMatching(/old-\d, old-\d/) as string,
    });

    const second = await replica("new-2");
    await cluster.node("old-1").close();
    const waiting = second.add("invoice", 1, { timeoutMs: 30_000 });
    expect(await two.add("invoice")).toBe(6);
    await cluster.node("old-2").close();
    const closedAt = cluster.now();
    expect(await waiting).toBe(7);
    expect(cluster.now() - closedAt).toBeLessThan(500);
    expect(troubles).toEqual([]);

    await Promise.all([cluster.kill("new-1"), cluster.kill("new-2")]);
    const next = await replica("next");
    expect([next.size, next.get("k3"), await next.add("invoice")]).toEqual([1200, -3, 8]);
    await cluster.sleep("60s");
    expect(next.has("brief")).toBe(false);
  }, seed),
);

test("a replica without the option that starts later gets the contents", () =>
  simulate(async (scene) => {
    const map = await scene.replica("new");
    await map.set("k", 1);
    await scene.cluster.sleep("3s");
    const old = await plain(scene, "old");
    expect(contentsOf(old)).toEqual({ k: 1 });
    await old.set("k", 2);
    await scene.cluster.sleep(100);
    expect([map.get("k"), map.view().isMigrating]).toEqual([2, true]);
  }));

test.for([
  ["killed", 0, 8000],
  ["partitioned", 30_000, 45_000],
] as const)("updates wait for a replica that was %s only while it may run", ([fault, min, max]) =>
  simulate(async (scene) => {
    const { cluster } = scene;
    await (await plain(scene, "old")).add("n");
    const map = await scene.replica("new");
    const began = cluster.now();
    if (fault === "killed") await cluster.kill("old");
    else cluster.partition(["old"], ["new"]);
    expect(await map.add("n", 1, { timeoutMs: max })).toBe(2);
    expect(cluster.now() - began).toBeGreaterThan(min);
  }),
);

test("a snapshot is imported, and then deleted", () =>
  simulate(async ({ cluster, node, replica }) => {
    const options = { maps: { snapshots: "data" } };
    const old = await node("a", options);
    await old.map("m").set("k", 1);
    await old.close();
    const map = await replica("a", options);
    expect([map.get("k"), await map.add("k")]).toEqual([1, 2]);
    await cluster.node("a").close();
    const again = (await node("a", options)).map("m");
    await again.ready();
    expect(again.size).toBe(0);
  }));

test("an old snapshot does not bring back a key whose deletion was cleaned up", () =>
  simulate(async ({ cluster, database, node, replica }) => {
    const options = { maps: { snapshots: "data", forgetAfterMs: 60_000 } };
    const old = await node("old", options);
    await Promise.all([old.map("m").set("deleted", 1), old.map("m").set("stays", 1)]);
    const map = await replica("new", options);
    await cluster.sleep("6s");
    await cluster.kill("old");
    await map.delete("deleted");
    await cluster.sleep("100s");
    expect(database.row("m", "deleted")).toBeUndefined();
    const returned = await replica("old", options);
    await cluster.sleep("5s");
    expect([contentsOf(map), contentsOf(returned)]).toEqual([{ stays: 1 }, { stays: 1 }]);
  }));

test("a node with holdAll follows a map that becomes durable", () =>
  simulate(async (scene) => {
    const { cluster, node, replica } = scene;
    const holder = await node("holder", { maps: { holdAll: true } });
    await (await plain(scene, "old")).set("n", 1);
    await cluster.sleep("2s");
    await cluster.node("old").close();
    const map = await replica("new");
    expect(await map.add("n")).toBe(2);
    await cluster.node("new").map("fresh", { durable: true }).set("k", 1);
    await cluster.sleep("1s");
    expect([holder.map("m").get("n"), holder.map("fresh").get("k")]).toEqual([2, 1]);
  }));

test("with a policy, updates continue during the rollout, and no number repeats", () =>
  simulate(async ({ cluster, node }) => {
    const open = async (name: string, durable: boolean): Promise<ReplicatedMap<number>> => {
      const map = (await node(name)).map<number>("m", { policy: "majority", durable });
      await map.ready();
      return map;
    };
    const old = await open("old", false);
    const numbers = [await old.add("n")];
    const map = await open("new", true);
    numbers.push(await map.add("n", 1, { timeoutMs: 1000 }), await old.add("n"));
    await cluster.node("old").close();
    numbers.push(await map.add("n"));
    expect(numbers).toEqual([1, 2, 3, 4]);
  }));
