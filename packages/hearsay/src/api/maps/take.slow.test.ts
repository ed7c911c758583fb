import { describe, expect, test } from "vitest";
import { seeds } from "../../../../../scripts/gate.mjs";
import type { MapOptions } from "./open-options.ts";
import { simulate } from "./test/durable-cluster.ts";
import type { DurableCluster } from "./test/durable-cluster.ts";

const NAMES = ["a", "b", "c"];

async function replicas({ node }: DurableCluster, options: MapOptions<string>) {
  const nodes = [];
  for (const name of NAMES) nodes.push(await node(name));
  const maps = nodes.map((each) => each.map<string>("tokens", options));
  await Promise.all(maps.map((map) => map.ready()));
  for (const map of maps) await map.latest("any");
  return maps;
}

const SAFE: [string, MapOptions<string>][] = [
  ["a policy", { policy: "majority" }],
  ["a policy and observed-remove", { policy: "majority", conflict: "observed-remove" }],
  ["a database", { durable: true }],
];

describe.each(SAFE)("take with %s", (_, options) => {
  test("gives a token that was just stored on another node to exactly one caller", () =>
    simulate(async (scene) => {
      const maps = await replicas(scene, options);
      for (const [i, writer] of maps.entries()) {
        if (options.durable === true) await writer.set(`t${i}`, "ann");
        else await writer.update(`t${i}`, () => "ann");
        const callers = [...maps, ...maps].filter((map) => map !== writer);
        const values = await Promise.all(callers.map((map) => map.take(`t${i}`)));
        expect(values.filter((value) => value !== undefined)).toEqual(["ann"]);
      }
      await scene.cluster.until(() => maps.every((map) => map.size === 0));
    }));

  test("does not return an expired token, also if a node was paused while it expired", () =>
    simulate(async (scene) => {
      const { cluster } = scene;
      const maps = await replicas(scene, options);
      for (const paused of [undefined, ...NAMES]) {
        for (const [i, map] of maps.entries()) {
          await map.update(`t${i}`, () => "ann", { ttlMs: 300 });
        }
        await cluster.sleep(100);
        if (paused !== undefined) cluster.pause(paused, 400);
        await cluster.sleep(210);
        const values = await Promise.all(maps.map((map, i) => map.take(`t${i}`)));
        expect(values, paused).toEqual([undefined, undefined, undefined]);
        await cluster.sleep("3s");
      }
    }));
});

test("take refuses a map without a policy or a database, and accepts the policy of all maps", () =>
  simulate(async ({ node }) => {
    const a = await node("a");
    const map = a.map("tokens");
    await map.set("t", "ann");
    await expect(map.take("t")).rejects.toMatchObject({ code: "ERR_OPTION", option: "policy" });
    a.ring("hearsay.maps", { policy: "majority" });
    expect(await map.take("t")).toBe("ann");
  }));

test.each(SAFE)("with %s, no token is taken twice when any node crashes", async (_, options) => {
  for (const seed of seeds(3, 300)) {
    await simulate(async (scene) => {
      const { cluster } = scene;
      const maps = await replicas(scene, options);
      const keys = Array.from({ length: 20 }, (_key, i) => `t${i}`);
      await Promise.all(keys.map((key) => maps[0]?.update(key, () => key)));
      const taken: string[] = [];
      const victim = seed % NAMES.length;
      const takeAll = async (map: (typeof maps)[number]): Promise<void> => {
        const takes = keys.map(async (key) => {
          const value = await map.take(key).catch(() => undefined);
          if (value === undefined || taken.push(value) !== 1 + (seed % 7)) return;
          await cluster.kill(NAMES[victim] as string);
        });
        await Promise.all(takes);
      };
      const runs = maps.map(takeAll);
      await Promise.all(runs.filter((_run, i) => i !== victim));
      await cluster.sleep("30s");
      await Promise.all(maps.filter((_map, i) => i !== victim).map(takeAll));
      await cluster.sleep("5s");
      expect(taken, `seed ${seed}`).toEqual([...new Set(taken)]);
      expect(cluster.nodes).toHaveLength(2);
      expect(maps.filter((map, i) => i !== victim && map.size > 0)).toEqual([]);
    }, seed);
  }
});
