/** A limit shows in the stats, in the doctor's findings, and in a `trouble` event. */
import { expect, test } from "vitest";
import type { HearsayNode } from "../../../node/node.ts";
import type { NodeOptions } from "../../../node/options/node-options.ts";
import { HearsayError } from "../../../core/kernel/index.ts";
import { diagnose } from "../api/index.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";
import { VirtualDatabase } from "../../../../../simulator/src/programs/virtual-database.ts";

function usage(node: HearsayNode, kind: string) {
  return node.stats().capacities?.find((capacity) => capacity.kind === kind);
}

async function findingsOf(node: HearsayNode) {
  return diagnose({ reports: [await node.examine()], silent: [] });
}

type Add = (node: HearsayNode, key: string) => unknown;
const TEN_KEYS = { maps: { limits: { maxEntries: 10 } } };
const set: Add = (node, key) => node.map("users").set(key, 1);
const setDurably: Add = (node, key) => node.map("users", { durable: true }).set(key, 1);
const setState: Add = (node, key) => node.state.set(key, 1);

test.each<[string, Partial<NodeOptions>, Add]>([
  ["mapKeys", TEN_KEYS, set],
  ["mapKeys", TEN_KEYS, setDurably],
  ["mapKeys", TEN_KEYS, (node, key) => node.map("users", { policy: "all" }).update(key, () => 1)],
  ["mapBytes", { maps: { maxMapBytes: 5000 } }, set],
  ["mapBytes", { maps: { maxMapBytes: 5000 } }, setDurably],
  ["memoryMapBytes", { maps: { maxBytes: 5000 } }, set],
  ["durableMapBytes", { maps: { maxBytes: 5000 } }, setDurably],
  ["stateKeys", { state: { maxKeys: 10 } }, setState],
  ["stateBytes", { state: { maxOwnerBytes: 2048, maxValueBytes: 64, maxKeyBytes: 64 } }, setState],
  ["maps", {}, (node, key) => node.counter(key)],
  ["rings", {}, (node, key) => node.ring(key)],
  ["channels", {}, (node, key) => node.channel(key, {})],
  ["aggregates", {}, (node, key) => node.aggregate(key, () => 1)],
])("%s is full when calls are refused, and is reported once (%#)", async (kind, options, add) => {
  const cluster = new VirtualCluster({ seed: 1 });
  const database = add === setDurably && { database: new VirtualDatabase(cluster) };
  const [node] = await cluster.form(["a"], { ...options, ...database });
  node.on("trouble", () => {});
  await cluster.run(async () => {
    for (let i = 0, refusals = 0; refusals < 3 && i < 20_000; i++) {
      try {
        await add(node, `k${i}`);
      } catch {
        refusals++;
      }
    }
    const { used = 0, limit = 0 } = usage(node, kind) ?? {};
    expect(used / limit).toBeGreaterThan(0.9);
    expect(used).toBeLessThanOrEqual(limit);
    expect(node.stats().troubles).toEqual({ ERR_QUEUE_FULL: 1 });
    expect(node.stats().capacities?.length).toBeLessThan(64);
    expect(await findingsOf(node)).toMatchObject([{ code: "nearly-full", about: ["a"] }]);
  });
});

test("any member finds a map at 80%, and each limit has its own trouble event", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  const [a, b, doctor] = await cluster.form(["a", "b", "doctor"], {
    ...TEN_KEYS,
    state: { maxKeys: 1 },
  });
  const troubles: string[] = [];
  a.on("trouble", ({ error }) => void troubles.push(error.message));
  await cluster.run(async () => {
    await Promise.all([a, b].map((node) => node.map("users").ready()));
    for (const key of "1234567") await set(a, key);
    expect(await findingsOf(doctor)).toEqual([]);
    await set(a, "8");
    expect(await findingsOf(doctor)).toMatchObject([
      { about: ["a", "b"], sentence: expect.stringContaining('8 of 10 keys in map "users" (80%)') },
    ]);
    for (const key of "90") await set(a, key);
    expect(troubles).toEqual([]);
    await expect(set(a, "x")).rejects.toThrow("maxEntries");
    expect(troubles).toEqual([expect.stringContaining('10 of 10 keys in map "users"')]);
    setState(a, "x");
    expect(() => setState(a, "y")).toThrow("limit");
    await cluster.sleep("60s");
    await expect(set(a, "x")).rejects.toThrow("maxEntries");
    expect(troubles).toHaveLength(3);
  });
});

test("durable sessions have no limit", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  const [a] = await cluster.form(["a"], { ...TEN_KEYS, database: new VirtualDatabase(cluster) });
  await cluster.run(async () => {
    const sessions = a.map("hearsay.sessions web", { durable: true });
    for (let i = 0; i < 12; i++) await sessions.set(`k${i}`, i);
    expect(await findingsOf(a)).toEqual([]);
  });
});

test("usage falls when ticks expire, locks are released and keys are deleted", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  const [a] = await cluster.form(["a"]);
  await cluster.run(async () => {
    for (const key of "123") await a.ring("cron").once(key, { ttlMs: 10_000 });
    expect(usage(a, "ticks")).toEqual({ kind: "ticks", name: "cron", used: 3, limit: 64_000 });
    await cluster.sleep("31s");
    expect(usage(a, "ticks")?.used).toBe(0);
    const options = { policy: "majority" } as const;
    expect(await a.lock("x", () => usage(a, "claims")?.used, options)).toBe(1);
    await set(a, "x");
    await a.map("users").delete("x");
    const tombstone = a.map("users").view().bytes;
    expect(["claims", "mapKeys", "memoryMapBytes"].map((kind) => usage(a, kind)?.used)).toEqual([
      0,
      0,
      tombstone,
    ]);
  });
});

test("topics, jobs, presence, loading maps and the troubles of adapters are counted", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  const [a] = await cluster.form(["a", "b"]);
  a.topic("news");
  a.single("report", () => new Promise(() => {}));
  a.presence("lobby").track("ann", {});
  for (const kind of ["topics", "jobs", "presenceBytes"])
    expect(usage(a, kind)?.used).toBeGreaterThan(0);
  a.map("users");
  expect(a.stats().replicasBehind).toEqual([{ name: "users", reason: "loading" }]);
  for (const error of [new HearsayError("ERR_SEND", "lost"), new Error("foreign")])
    a.dispatchEvent({ type: "trouble", error });
  expect(a.stats().troubles).toEqual({ ERR_SEND: 1, other: 1 });
});
