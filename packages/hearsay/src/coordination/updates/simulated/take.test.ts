import { describe, expect, test } from "vitest";
import { seeds } from "../../../../../../scripts/gate.mjs";
import { VirtualCluster } from "../../../../../simulator/src/programs/index.ts";
import type { ReplicatedMap } from "../../../gossip/maps/api/map.ts";
import type { MapOptions } from "../../../gossip/maps/api/open-options.ts";
import { simulate } from "../../../cluster/maps/api/test/durable-cluster.ts";
import type { DurableCluster } from "../../../cluster/maps/api/test/durable-cluster.ts";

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

test.each([2, 3])(
  "an outdated survivor of %d instances does not give a token again",
  async (size) => {
    const cluster = new VirtualCluster({ seed: 1 });
    await cluster.run(async () => {
      const names = NAMES.slice(0, size);
      const codes: string[] = [];
      const nodes = await cluster.form(names, { discovery: "auto" }, (node) => {
        node.on("trouble", ({ error }) => codes.push(error.code));
      });
      const maps = nodes.map((node) => node.map<string>("tokens", { policy: "majority" }));
      const [first, survivor] = [maps[0]!, maps.at(-1)!];
      await first.update("old", () => "ann");
      await cluster.sleep("5s");
      cluster.partition(names.slice(0, -1), names.slice(-1));
      await cluster.sleep("2s");
      expect(await first.take("old")).toBe("ann");
      for (const name of names.slice(0, -1)) await cluster.kill(name);
      cluster.repair();
      await cluster.sleep("10s");
      expect(codes).toContain("ERR_MEMORY_LOST");
      expect(survivor.get("old")).toBe("ann");
      expect(await survivor.take("old")).toBeUndefined();

      // The next leader must know of the loss too, and must accept newer tokens.
      await survivor.update("new", () => "bob");
      const [next] = await cluster.form(["d"], { discovery: "auto" });
      const heir = next!.map<string>("tokens", { policy: "majority" });
      await heir.latest("any");
      await nodes.at(-1)!.close();
      expect([await heir.take("old"), await heir.take("new")]).toEqual([undefined, "bob"]);
    });
  },
);

test("a token survives rolling deployments, and is valid a week later", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  await cluster.run(async () => {
    const start = async (name: string) => {
      const [node] = await cluster.form([name], { discovery: "auto" });
      const map = node!.map<string>("tokens", { policy: "majority" });
      await map.latest("any");
      return { node: node!, map };
    };
    let last = await start("a");
    await last.map.update("invitation", () => "ann");
    for (const name of ["b", "c", "d"]) {
      const next = await start(name);
      await last.node.close();
      last = next;
    }
    cluster.stepClock("d", `${7 * 24}h`);
    await cluster.sleep("5s");
    expect(await last.map.take("invitation")).toBe("ann");
  });
});

describe.each(["in the state", "compacted"])("without disks, with tokens that are %s", (where) => {
  type Open = (name: string) => ReplicatedMap<string>;

  async function withTokens(body: (open: Open) => Promise<void>): Promise<void> {
    const cluster = new VirtualCluster({ seed: 1 });
    const open: Open = (name) => cluster.node(name).map("tokens", { policy: "majority" });
    await cluster.run(async () => {
      cluster.links.setLatency([5, 20]);
      await cluster.form(NAMES, { discovery: "auto" });
      for (const name of NAMES) await open(name).update(name, () => "ann");
      expect(await open("a").take("a")).toBe("ann");
      if (where === "compacted")
        for (let i = 0; i < 6; i++) await open("a").update(`large ${i}`, () => "x".repeat(7000));
      await cluster.sleep("2s");
      await body(open);
    });
  }

  test("all replicas can close and open the map at once", () =>
    withTokens(async (open) => {
      await Promise.all(NAMES.flatMap((name) => [open(name).close(), open(name).ready()]));
      expect([await open("c").take("a"), await open("c").take("b")]).toEqual([undefined, "ann"]);
    }));

  test.each(NAMES)("the other replicas can close as soon as %s has reopened the map", (last) =>
    withTokens(async (open) => {
      await open(last).close();
      const map = open(last);
      await Promise.all(NAMES.filter((name) => name !== last).map((name) => open(name).close()));
      expect([await map.take("a"), await map.take("b")]).toEqual([undefined, "ann"]);
    }),
  );

  test("updates resume if all replicas finish closing and then open the map", () =>
    withTokens(async (open) => {
      await Promise.all(NAMES.map((name) => open(name).close()));
      const takes = await Promise.all(NAMES.map((name) => open(name).take("a")));
      expect(takes).toEqual([undefined, undefined, undefined]);
      await open("a").update("new", () => "bob");
      expect(await open("b").take("new")).toBe("bob");
    }));
});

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
  for (const seed of seeds(3, 30)) {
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

test("a node without requests refuses take and update, and keeps the value", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  const node = await cluster.launch({ name: "a", requests: false });
  await cluster.run(async () => {
    const map = node.map<string>("tokens");
    await map.set("k", "v");
    const refusal = { code: "ERR_STATE", message: expect.stringContaining("`requests: false`") };
    await expect(map.take("k")).rejects.toMatchObject(refusal);
    await expect(map.update("k", () => "w")).rejects.toMatchObject(refusal);
    expect(map.get("k")).toBe("v");
  });
});
