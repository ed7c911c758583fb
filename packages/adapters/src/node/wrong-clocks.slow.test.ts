/** One wrong clock expires nothing early: in maps of each level, sessions, caches and rate limits. */
import { VirtualCluster, VirtualDatabase } from "hearsay/sim";
import { Keyv } from "keyv";
import { describe, expect, test, vi } from "vitest";
import { sized } from "../../../../scripts/gate.mjs";
import { createKeyvStore } from "../entry/keyv.ts";
import { SharedHits } from "../rate-limit/shared-hits.ts";
import { SESSION_OPTIONS, Sessions } from "../sessions/sessions.ts";
import { SharedStore } from "../stores/shared-store.ts";
import { programNode } from "./program-node.ts";

const TTL_MS = 60_000;
/** Longer than tombstones are kept. */
const OFF_MS = 3 * 86_400_000;

async function start(
  cluster: VirtualCluster,
  name: string,
  offMs: number,
  database?: VirtualDatabase,
) {
  const node = cluster.createNode({ name, discovery: "auto", ...(database && { database }) });
  cluster.stepClock(name, offMs);
  await node.start();
  const [program, durable] = [programNode(node), database !== undefined];
  const plain = node.map("plain");
  const safe = node.map("safe", durable ? { durable } : { policy: "majority" });
  const sessions = new Sessions(program, SESSION_OPTIONS.resolve({}));
  const cache = new SharedStore(program, "cache", { maxBytes: 1e6, durable }, () => {});
  const hits = new SharedHits(program, "api");
  await Promise.all([plain, safe, sessions, cache].map((one) => one.ready()));
  await cluster.sleep("4s");
  return {
    node,
    async write(key: string): Promise<void> {
      await plain.set(key, 1, { ttlMs: TTL_MS });
      await safe.update(key, () => 1, { ttlMs: TTL_MS });
      const expires = new Date(program.platform.wallMs() + TTL_MS);
      await sessions.set(key, { cookie: { expires } });
      await cache.set(key, "1", TTL_MS);
      await hits.add(key, TTL_MS);
    },
    /** Returns the places that have the key. */
    async find(key: string): Promise<string[]> {
      const expires = String((await sessions.get(key))?.cookie?.["expires"]);
      const found = {
        plain: plain.has(key),
        safe: await safe.latest(key),
        sessions: Math.abs(Date.parse(expires) - program.platform.wallMs()) <= TTL_MS,
        cache: await cache.has(key),
        hits: await hits.get(key),
      };
      return Object.entries(found).flatMap(([place, value]) => (value ? place : []));
    },
  };
}

describe.each([OFF_MS, -OFF_MS])("with a clock that is off by %i ms", (offMs) => {
  const scenes = [
    ["newcomer", false],
    ["leader", false],
    ["newcomer", true],
    ["follower", false],
    ["leader", true],
  ] as const;
  test.each(scenes.slice(0, sized(3, 5)))(
    "data expires on time, also after a copy from the wrong %s (database: %s)",
    async (who, hasDatabase) => {
      const cluster = new VirtualCluster({ seed: 1 });
      const database = hasDatabase ? new VirtualDatabase(cluster) : undefined;
      await cluster.run(async () => {
        const a = await start(cluster, "a", 0, database);
        await a.write("before");
        const b = await start(cluster, "b", who === "newcomer" ? offMs : 0, database);
        const [wrong, right] = who === "leader" ? [a, b] : [b, a];
        if (who !== "newcomer") cluster.stepClock(wrong.node, offMs);
        await wrong.write("wrong");
        await cluster.sleep("6s");
        await right.write("right");
        await cluster.sleep("1s");
        const expectIn = async (places: string[], ...instances: (typeof a)[]): Promise<void> => {
          for (const one of instances) {
            for (const key of ["before", "wrong", "right"])
              expect(await one.find(key), `${key} at ${one.node.name}`).toEqual(places);
          }
        };
        const everywhere = ["plain", "safe", "sessions", "cache", "hits"];
        await expectIn(everywhere, right, wrong);
        await right.node.close();
        const next = await start(cluster, "c", 0, database);
        await expectIn(everywhere, next, wrong);
        await cluster.sleep(TTL_MS);
        await expectIn([], next, wrong);
      });
    },
  );
});

describe("a rate limit's window of an hour", () => {
  /** Returns the totals of one more hit through each instance. */
  async function totalsAfter(names: string, fault: (cluster: VirtualCluster) => unknown) {
    const cluster = new VirtualCluster({ seed: 1 });
    return cluster.run(async () => {
      const nodes = await cluster.form([...names]);
      const limits = nodes.map((node) => new SharedHits(programNode(node), "api"));
      const hit = async (): Promise<number[]> => {
        const totals: number[] = [];
        for (const limit of limits) totals.push((await limit.add("ip", 3_600_000)).total);
        return totals;
      };
      await hit();
      await fault(cluster);
      await limits[0]?.get("ip");
      cluster.repair();
      await cluster.sleep("30s");
      return hit();
    });
  }
  const step = (names: string, time: "2h" | "-2h" | "40m") => (cluster: VirtualCluster) => {
    for (const name of names) cluster.stepClock(name, time);
  };

  test.each([
    ["abc", "ab", "2h", [1, 2, 3]],
    ["abc", "a", "2h", [4, 5, 6]],
    ["ab", "a", "2h", [3, 4]],
    ["abc", "abc", "-2h", [4, 5, 6]],
    // A step counts once, although each instance follows it.
    ["abc", "abc", "40m", [4, 5, 6]],
  ] as const)("among %s, after %s step by %s, counts %j", async (names, stepped, time, totals) => {
    expect(await totalsAfter(names, step(stepped, time))).toEqual(totals);
  });

  test("survives the step of a partitioned instance", async () => {
    const totals = await totalsAfter("abc", async (cluster) => {
      cluster.partition(["a"], ["b", "c"]);
      await cluster.sleep("1m");
      step("a", "2h")(cluster);
    });
    expect(totals).toEqual([4, 5, 6]);
  });
});

test.each(["a", "b"])(
  "snapshots survive a full restart with the clock of %s ahead",
  async (name) => {
    const cluster = new VirtualCluster({ seed: 1 });
    await cluster.run(async () => {
      const names = ["a", "b"];
      await cluster.form(names, {
        discovery: "auto",
        maps: { snapshots: "data", snapshotEveryMs: 1000 },
      });
      const open = () => cluster.nodes.map((node) => node.map("codes"));
      await Promise.all(open().map((map) => map.ready()));
      await open()[0]?.set("kept", 1, { ttlMs: TTL_MS });
      await cluster.sleep("5s");
      await Promise.all(names.map((one) => cluster.kill(one)));
      cluster.stepClock(name, OFF_MS);
      await Promise.all(names.map((one) => cluster.restart(one)));
      await Promise.all(open().map((map) => map.ready()));
      await cluster.sleep("5s");
      expect(open().map((map) => map.get("kept"))).toEqual([1, 1]);
    });
  },
);

test.each([OFF_MS, -OFF_MS])(
  "Keyv deletes nothing early if a clock is off by %i ms",
  async (offMs) => {
    const cluster = new VirtualCluster({ seed: 1 });
    await cluster.run(async () => {
      const nodes = await cluster.form(["a", "b", "c"]);
      const stores = nodes.map((node) => createKeyvStore(node));
      await Promise.all(stores.map((store) => store.ready()));
      const caches = stores.map((store) => new Keyv({ store }));
      cluster.stepClock("b", offMs);
      await cluster.sleep("6s");
      const value = { id: 1, expires: 5 };
      const on = async <T>(i: number, call: (keyv: Keyv) => Promise<T>): Promise<T> => {
        const { platform } = programNode(nodes[i]);
        const now = vi.spyOn(Date, "now").mockImplementation(() => platform.wallMs());
        return call(caches[i]!).finally(() => now.mockRestore());
      };
      const read = (i: number) => on(i, (keyv) => keyv.get(["0", "1"]));
      for (const i of [0, 1]) await on(i, (keyv) => keyv.set(`${i}`, value, 6000));
      await cluster.sleep(4000);
      for (const i of [0, 1, 2]) expect(await read(i)).toEqual([value, value]);
      await cluster.sleep(4000);
      for (const i of [0, 1, 2]) expect(await read(i)).toEqual([undefined, undefined]);
    });
  },
);
