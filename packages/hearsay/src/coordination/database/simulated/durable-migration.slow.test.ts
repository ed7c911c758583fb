/** An existing map becomes durable by a rolling deployment. */
import { expect, test } from "vitest";
import { seeds } from "../../../../../../scripts/gate.mjs";
import { HearsayError } from "../../../core/kernel/index.ts";
import type { SnapshotStore } from "../../../core/kernel/index.ts";
import type { ReplicatedMap } from "../../../gossip/maps/api/map.ts";
import { contentsOf, failureOf, simulate } from "../../../cluster/maps/api/test/durable-cluster.ts";
import type { DurableCluster } from "../../../cluster/maps/api/test/durable-cluster.ts";

async function plain({ node }: DurableCluster, name: string): Promise<ReplicatedMap<number>> {
  const map = (await node(name)).map<number>("m", { policy: "all" });
  await map.ready();
  return map;
}

test.for(seeds(1, 20))("both kinds of replicas see all writes, and none is lost: seed %d", (seed) =>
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
    expect(scene.troubles).toContainEqual(
      expect.objectContaining({
        code: "ERR_MEMORY_LOST",
        message: expect.stringContaining("old, the last replica") as string,
      }),
    );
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

const DISK = { maps: { snapshots: "data", snapshotEveryMs: 3_600_000 } };
const NAMES = ["a", "b", "c"];

/** Opens the map with the policy "majority", or as a durable map without a policy. */
async function voter(
  { node }: DurableCluster,
  name: string,
  durable: boolean,
): Promise<ReplicatedMap<number>> {
  const map = (await node(name, DISK)).map<number>(
    "m",
    durable ? { durable } : { policy: "majority" },
  );
  await map.ready();
  return map;
}

/** Leaves the numbers up to 5 in all vote files, and those up to 10 only in the files of a and b. */
async function crashVoters(scene: DurableCluster): Promise<void> {
  const { cluster } = scene;
  const [a] = await Promise.all(NAMES.map((name) => voter(scene, name, false)));
  await cluster.sleep("3s");
  for (let i = 0; i < 5; i++) await a!.add("n");
  await cluster.sleep("1s");
  await cluster.kill("c");
  await cluster.sleep("10s");
  for (let i = 0; i < 5; i++) await a!.add("n");
  await Promise.all([cluster.kill("a"), cluster.kill("b")]);
}

test("with a policy, updates wait too, and say that they did not run", () =>
  simulate(async ({ cluster, node }) => {
    const open = async (name: string, durable: boolean): Promise<ReplicatedMap<number>> => {
      const map = (await node(name)).map<number>("m", { policy: "majority", durable });
      await map.ready();
      return map;
    };
    const old = await open("old", false);
    expect(await old.add("n")).toBe(1);
    const map = await open("new", true);
    expect(await failureOf(map.add("n", 1, { timeoutMs: 1000 }))).toMatchObject({
      code: "ERR_TIMEOUT",
      mayHaveRun: false,
      message: expect.stringMatching(/did not run.*\(old\)/) as string,
    });
    const waiting = map.add("n");
    expect(await old.add("n")).toBe(2);
    await cluster.node("old").close();
    expect(await waiting).toBe(3);
  }));

test.for(seeds(1, 20))("updates that exist only in vote files are imported: seed %d", (seed) =>
  simulate(async (scene) => {
    await crashVoters(scene);
    const maps = await Promise.all(NAMES.map((name) => voter(scene, name, true)));
    const numbers = await Promise.all(maps.map((map) => map.add("n", 1, { timeoutMs: 30_000 })));
    expect(numbers.toSorted((x, y) => x - y)).toEqual([11, 12, 13]);
  }, seed),
);

test("a voter that lacks a quorum refuses updates, and a voter that returns after the import needs none", () =>
  simulate(async (scene) => {
    const { cluster, troubles } = scene;
    await crashVoters(scene);
    const c = await voter(scene, "c", true);
    expect(await failureOf(c.add("n", 1, { timeoutMs: 30_000 }))).toMatchObject({
      mayHaveRun: false,
      message: expect.stringContaining("vote files") as string,
    });
    expect(troubles).toContainEqual(expect.objectContaining({ node: "c", code: "ERR_HALTED" }));
    await cluster.kill("c");

    const [a] = await Promise.all(["a", "b"].map((name) => voter(scene, name, true)));
    expect(await a!.add("n", 1, { timeoutMs: 30_000 })).toBe(11);
    await Promise.all([cluster.node("a").close(), cluster.node("b").close()]);
    expect(await (await voter(scene, "c", true)).add("n")).toBe(12);
  }));

test("the import of vote files is repeated after a rollback", () =>
  simulate(async (scene) => {
    const { cluster } = scene;
    for (const key of ["first", "second"]) {
      const old = await voter(scene, "a", false);
      for (let i = 0; i < 5; i++) await old.add(key);
      await cluster.kill("a");
      expect(await (await voter(scene, "a", true)).add(key)).toBe(6);
      await cluster.sleep("1s");
      await cluster.node("a").close();
    }
  }));

test.for(seeds(1, 20).flatMap((seed) => [[seed, "kill"] as const, [seed, "close"] as const]))(
  "voters with disks restart in turn, and no number repeats: seed %d, %s",
  ([seed, end]) =>
    simulate(async (scene) => {
      const { cluster } = scene;
      const maps = await Promise.all(NAMES.map((name) => voter(scene, name, false)));
      await cluster.sleep("3s");
      let last = 0;
      for (const [i, name] of NAMES.entries()) {
        for (let k = 0; k < 3; k++) expect(await maps[i]!.add("n")).toBe(++last);
        await (end === "kill" ? cluster.kill(name) : cluster.node(name).close());
        maps[i] = await voter(scene, name, true);
        await cluster.sleep("8s");
      }
      expect(await maps[0]!.add("n", 1, { timeoutMs: 60_000 })).toBe(last + 1);
    }, seed),
);

test.for([
  ["refuses", 200],
  ["is silent", 1500],
] as const)(
  "a replacement does not wait for a killed instance whose address %s",
  ([fault, maxMs]) =>
    simulate(async ({ cluster, node, replica }) => {
      await (await replica("first")).add("n");
      expect(await cluster.node("first").ring("cron").once("tick 1")).toBe(true);
      await cluster.kill("first");
      const began = cluster.now();
      const second = await node("second");
      if (fault === "is silent") cluster.partition(["first"], ["second"]);
      const map = second.map<number>("m", { durable: true });
      const ring = second.ring("cron");
      const results = [map.ready(), map.add("n"), ring.once("tick 1"), ring.once("tick 2")];
      expect(await Promise.all(results)).toEqual([undefined, 2, false, true]);
      expect(cluster.now() - began).toBeLessThan(maxMs);
      expect(second.readyBy).toBeUndefined();
    }),
);

test.for(["has not begun", "was rolled back"])(
  "a new instance waits for a silent instance if the migration %s",
  (state) =>
    simulate(async (scene) => {
      const { cluster, node, replica } = scene;
      if (state === "was rolled back") await replica("durable");
      const old = await plain(scene, "old");
      await cluster.sleep("1s");
      if (state === "was rolled back") await cluster.node("durable").close();
      await old.add("n");
      cluster.pause("old", "6s");
      const map = (await node("new")).map<number>("m", { durable: true });
      const waiting = map.add("n", 1, { timeoutMs: 30_000 });
      await cluster.sleep("10s");
      expect(await old.add("n")).toBe(2);
      await cluster.node("old").close();
      expect(await waiting).toBe(3);
    }),
);

test.for(seeds(3, 30))("a number does not repeat when the old quorum is killed: seed %d", (seed) =>
  simulate(async ({ cluster, node }) => {
    const open = async (name: string, durable: boolean): Promise<ReplicatedMap<number>> => {
      const map = (await node(name)).map<number>("m", { policy: "majority", durable });
      await map.ready();
      return map;
    };
    const [a, b] = [await open("a", false), await open("b", false)];
    await cluster.sleep("3s");
    await a.add("n", 10);
    const map = await open("new", true);
    expect(await b.add("n")).toBe(11);
    await cluster.sleep(100);
    await Promise.all([cluster.kill("a"), cluster.kill("b")]);
    expect(await failureOf(map.add("n", 1, { timeoutMs: 20_000 }))).toMatchObject({
      mayHaveRun: false,
      message: expect.stringContaining("forceLeave") as string,
    });
    for (const name of ["a", "b"]) await cluster.node("new").forceLeave(name);
    expect(await map.add("n", 1, { timeoutMs: 30_000 })).toBe(12);
  }, seed),
);

test("a new instance imports the snapshots of members that have not opened the map", () =>
  simulate(async ({ node, replica, troubles }) => {
    const old = await node("old", DISK);
    await old.map("m").set("n", 10);
    await old.close();
    await node("old", DISK);
    expect(await (await replica("new", DISK)).add("n")).toBe(11);
    expect(troubles).toEqual([]);
  }));

test.for(seeds(1, 20))("a new instance waits for a quorum of unopened votes: seed %d", (seed) =>
  simulate(async (scene) => {
    await crashVoters(scene);
    const nodes = await Promise.all(NAMES.map((name) => scene.node(name, DISK)));
    const map = await scene.replica("new", DISK);
    expect(await failureOf(map.add("n", 1, { timeoutMs: 30_000 }))).toMatchObject({
      mayHaveRun: false,
      message: expect.stringContaining("Open the map with durable: true there") as string,
    });
    for (const node of nodes.slice(0, 2)) node.map("m", { durable: true });
    expect(await map.add("n", 1, { timeoutMs: 30_000 })).toBe(11);
  }, seed),
);

test("a lender that leaves with its votes says so, and the next start waits for them again", () =>
  simulate(async (scene) => {
    await crashVoters(scene);
    const start = async () => {
      const nodes = await Promise.all(NAMES.map((name) => scene.node(name, DISK)));
      const map = await scene.replica("new", DISK);
      expect(await failureOf(map.add("n"))).toMatchObject({ mayHaveRun: false });
      return nodes;
    };
    for (const node of await start()) await node.close();
    expect(scene.troubles).toContainEqual(
      expect.objectContaining({ node: "a", code: "ERR_MEMORY_LOST" }),
    );
    await scene.cluster.sleep("5s");
    await scene.cluster.node("new").close();
    await start();
  }));

test("a search that ends during the shutdown is repeated at the next start", () =>
  simulate(async ({ cluster, node, replica }) => {
    const old = await node("old", DISK);
    await old.map("m").set("n", 10);
    await old.close();
    const nodes = [await node("old", DISK), await node("new", DISK)];
    cluster.disk("new").delayMs = 2500;
    nodes[1]!.map("m", { durable: true });
    await cluster.sleep("10s");
    await Promise.all(nodes.map((one) => one.close()));
    cluster.disk("new").delayMs = 0;
    await node("old", DISK);
    expect(await (await replica("new", DISK)).add("n")).toBe(11);
  }));

test("a node whose directory another process has locked still serves updates", () =>
  simulate(async ({ replica }) => {
    const refuse = () =>
      Promise.reject(new HearsayError("ERR_SNAPSHOT", "locked", { received: "taken" }));
    const snapshots = { isExclusive: true, maps: refuse, read: refuse, write: refuse };
    expect(await (await replica("a", DISK)).add("n")).toBe(1);
    expect(await (await replica("b", { maps: { snapshots } })).add("n")).toBe(2);
  }));

test("a restart searches again while a replica's votes are not imported", () =>
  simulate(async (scene) => {
    const { cluster, replica } = scene;
    await crashVoters(scene);
    await Promise.all([voter(scene, "a", true), replica("new", DISK)]);
    await cluster.sleep("5s");
    await Promise.all([cluster.kill("a"), cluster.kill("new")]);
    await cluster.sleep("20s");
    await scene.node("a", DISK);
    const map = await replica("new", DISK);
    expect(await failureOf(map.add("n"))).toMatchObject({ mayHaveRun: false });
  }));

test("once a search has found nothing, a paused member delays no update of a new instance", () =>
  simulate(async ({ cluster, replica }) => {
    await (await replica("a", DISK)).add("n");
    await replica("b", DISK);
    cluster.pause("b");
    const began = cluster.now();
    expect(await (await replica("c", DISK)).add("n")).toBe(2);
    expect(cluster.now() - began).toBeLessThan(3000);
  }));

test("a second migration imports the snapshots that were written after the rollback", () =>
  simulate(async ({ cluster, node, replica }) => {
    await (await replica("first", DISK)).add("n");
    const old = await node("old", DISK);
    await old.map("m", { policy: "all" }).ready();
    await cluster.sleep("2s");
    await cluster.node("first").close();
    expect(await old.map<number>("m").add("n")).toBe(2);
    await old.close();
    await node("old", DISK);
    expect(await (await replica("second", DISK)).add("n")).toBe(3);
  }));

test("a durable replica imports a snapshot that it can list only later", () =>
  simulate(async ({ cluster, node, replica }) => {
    const files = new Map<string, Uint8Array>();
    const storeOf = (isLocked: () => boolean): SnapshotStore => {
      const access = async <T>(use: () => T): Promise<T> => {
        if (isLocked()) throw new HearsayError("ERR_SNAPSHOT", "locked", { received: "taken" });
        return use();
      };
      return {
        isExclusive: true,
        maps: () => access(() => [...files.keys()]),
        read: (map) => access(() => files.get(map)),
        write: async (map, parts) => {
          const bytes = Buffer.concat([...parts]);
          await access(() => files.set(map, bytes));
        },
        delete: (map) => access(() => void files.delete(map)),
      };
    };
    let isLocked = true;
    const old = await node("old", { maps: { snapshots: storeOf(() => false) } });
    await old.map<number>("m", { policy: "all" }).add("n");
    const map = await replica("new", { maps: { snapshots: storeOf(() => isLocked) } });
    await old.close();
    expect(await map.add("n")).toBe(2);
    isLocked = false;
    await cluster.sleep("7s");
    expect(await (await node("next", DISK)).map<number>("m", { durable: true }).add("n")).toBe(3);
  }));
