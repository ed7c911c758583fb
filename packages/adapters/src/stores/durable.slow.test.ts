/** Keyv and unstorage with the option `durable`. */
import type { HearsayNode } from "hearsay";
import { VirtualDatabase } from "hearsay/sim";
import { Keyv } from "keyv";
import { createStorage } from "unstorage";
import { expect, test } from "vitest";
import { createKeyvStore } from "../entry/keyv.ts";
import { createDriver } from "../entry/unstorage.ts";
import { inVirtualTime } from "../test/cluster.ts";

const DURABLE = { durable: true } as const;

test("Keyv's writes and deletions reach all instances, and survive a crash of all", async () => {
  await inVirtualTime(async (cluster) => {
    const database = new VirtualDatabase(cluster);
    const nodes = await cluster.form(["a", "b"], { database });
    const stores = nodes.map((node) => createKeyvStore(node, DURABLE));
    await Promise.all(stores.map((store) => store.ready()));
    await cluster.sleep("2s");
    const [a, b] = stores.map((store) => new Keyv({ store, throwOnErrors: true })) as [Keyv, Keyv];
    await a.set("tea", 12);
    expect(await b.get("tea")).toBe(12);
    await a.set("milk", 3);
    expect(await b.delete("milk")).toBe(true);
    expect(await a.get("milk")).toBeUndefined();
    await Promise.all([cluster.kill("a"), cluster.kill("b")]);
    const [node] = await cluster.form(["c"], { database });
    const c = new Keyv({ store: createKeyvStore(node, DURABLE) });
    expect(await c.get(["tea", "milk"])).toEqual([12, undefined]);
  });
});

test("unstorage's items keep their time to live through a crash, under the longest name", async () => {
  await inVirtualTime(async (cluster) => {
    const database = new VirtualDatabase(cluster);
    const open = async (name: string) => {
      const [node] = await cluster.form([name], { database });
      return createStorage({ driver: createDriver(node, { ...DURABLE, name: "n".repeat(48) }) });
    };
    const a = await open("a");
    await a.setItem("prices:tea", 12);
    await a.setItem("prices:offer", 9, { ttl: 120 });
    await cluster.kill("a");
    const b = await open("b");
    expect((await b.getKeys("prices")).toSorted()).toEqual(["prices:offer", "prices:tea"]);
    await cluster.sleep("2m");
    expect(await b.getKeys("prices")).toEqual(["prices:tea"]);
  });
});

test("a durable store evicts nothing, not even beside a small cache of the same name", async () => {
  await inVirtualTime(async (cluster) => {
    const database = new VirtualDatabase(cluster);
    const [a, b] = await cluster.form(["a", "b"], { database });
    const cache = createKeyvStore(a, { maxBytes: 4096 });
    const store = createKeyvStore(b, DURABLE);
    // More than the 32 MiB of a cache.
    const keys = Array.from({ length: 560 }, (_, i) => `key ${i}`);
    for (const key of keys) await store.set(key, new Uint8Array(64_000));
    for (const key of keys.slice(0, 20)) await cache.set(key, "cached");
    await cluster.sleep("5s");
    expect(await cache.has("key 0")).toBe(false);
    expect(await store.hasMany(keys)).not.toContain(false);
  });
});

test("a write that is too large, or that finds the database down, leaves the old value", async () => {
  await inVirtualTime(async (cluster) => {
    const database = new VirtualDatabase(cluster);
    const [node] = await cluster.form(["a"], { database });
    const store = createKeyvStore(node, DURABLE);
    const largest = "x".repeat(65_000);
    await store.set("key", largest);
    await expect(store.set("key", `${largest}x`)).rejects.toMatchObject({
      code: "ERR_MESSAGE_TOO_LARGE",
    });
    database.isDown = true;
    await expect(store.set("key", "new")).rejects.toMatchObject({ code: "ERR_DATABASE" });
    expect(await store.get("key")).toBe(largest);
  });
});

test.each([createKeyvStore, createDriver])(
  "durable needs a database, and takes no maxBytes (%#)",
  async (create) => {
    await inVirtualTime(async (cluster) => {
      const [plain] = await cluster.form(["a"]);
      expect(() => create(plain, DURABLE)).toThrow(/database/u);
      expect(() => create(plain, { ...DURABLE, maxBytes: 4096 })).toThrow(/never evicts/u);
    });
  },
);

/** Returns what a new instance reports beside an instance with an in-memory store. */
function reportsOf(open: (node: HearsayNode) => unknown, hasDurableValue = false) {
  return inVirtualTime(async (cluster) => {
    const database = new VirtualDatabase(cluster);
    const [old, next] = await cluster.form(["old", "new"], { database });
    await createKeyvStore(old).set("tea", "12");
    if (hasDurableValue) await createKeyvStore(old, DURABLE).set("milk", "3");
    const reports: string[] = [];
    next.on("trouble", ({ error }) => void reports.push(`${error.code}: ${error.message}`));
    await open(next);
    await cluster.sleep("1s");
    await old.close();
    await cluster.sleep("2m");
    return reports;
  });
}

test("a store that becomes durable beside its copy in memory reports that once", async () => {
  const reports = await reportsOf(async (node) => {
    createKeyvStore(node, DURABLE);
    await createKeyvStore(node, DURABLE).set("first", "write");
  });
  expect(reports).toEqual([expect.stringMatching(/^ERR_OPTION: .*"cache".*open both stores/u)]);
});

test("a durable store with its own name, with values, or beside its own cache reports nothing", async () => {
  const openBoth = async (node: HearsayNode): Promise<void> => {
    await createKeyvStore(node, DURABLE).get("tea");
    await createKeyvStore(node).ready();
  };
  expect(await reportsOf(openBoth)).toEqual([]);
  expect(await reportsOf((node) => createKeyvStore(node, { ...DURABLE, name: "own" }))).toEqual([]);
  expect(await reportsOf((node) => createKeyvStore(node, DURABLE), true)).toEqual([]);
});
