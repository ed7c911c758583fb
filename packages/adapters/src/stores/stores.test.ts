/** What Keyv and unstorage get from a store, without faults. */
import { Keyv } from "keyv";
import { createStorage } from "unstorage";
import { expect, test } from "vitest";
import { createKeyvStore } from "../entry/keyv.ts";
import { createDriver } from "../entry/unstorage.ts";
import { inVirtualTime, withThreeNodes } from "../test/cluster.ts";

test("a set and a delete show at every other instance when they resolve", async () => {
  await withThreeNodes(async (nodes) => {
    const all = nodes.map((node) => new Keyv<number>({ store: createKeyvStore(node) }));
    const read = () => Promise.all(all.map((keyv) => keyv.get("price")));
    for (const [i, keyv] of all.entries()) {
      await keyv.set("price", i);
      expect(await read()).toEqual([i, i, i]);
      expect(await all[(i + 1) % 3]!.delete("price")).toBe(true);
      expect(await read()).toEqual([undefined, undefined, undefined]);
    }
  });
});

test("a lone instance works, and a value ends at its time, to the ms", async () => {
  await inVirtualTime(async (cluster) => {
    const storage = createStorage({
      driver: createDriver(await cluster.launch({ name: "a" }), { ttl: 2 }),
    });
    await storage.setItem("usual", 1);
    await storage.setItem("short", 2, { ttl: 0.25 });
    await storage.setItem("never", 3, { ttl: 0 });
    await storage.setItem("years", 4, { ttl: 1e9 });
    await cluster.sleep(249);
    expect(await storage.getItem("short")).toBe(2);
    await cluster.sleep(1);
    expect(await storage.getKeys()).toEqual(["usual", "never", "years"]);
    expect(await storage.getMeta("usual")).toMatchObject({ ttl: 2, size: 1 });
    await cluster.sleep("4s");
    expect(await storage.getKeys()).toEqual(["never", "years"]);
    expect(cluster.node("a").map("unstorage cache").size).toBe(2);
  });
});

test("a cache that evicts is not nearly full", async () => {
  await inVirtualTime(async (cluster) => {
    const node = await cluster.launch({ name: "a", maps: { maxBytes: 40_000 } });
    const keyv = new Keyv({ store: createKeyvStore(node, { maxBytes: 10_000 }) });
    for (let i = 0; i < 60; i++) await keyv.set(`k${i}`, "x".repeat(1000));
    expect(await keyv.get("k0")).toBeUndefined();
    expect([(await node.examine()).nearlyFull, node.stats().troubles]).toEqual([undefined, {}]);
  });
});

test("keyv: namespaces share a node, and are cleared and listed apart", async () => {
  await withThreeNodes(async ([a, b]) => {
    const [users, nested, other] = (
      [
        [a, "users"],
        [a, "users:old"],
        [b, "users"],
      ] as const
    ).map(([node, namespace]) => new Keyv({ store: createKeyvStore(node), namespace }));
    await users!.setMany([
      { key: "ann", value: 1 },
      { key: "bob", value: 2 },
    ]);
    await nested!.set("ann", 3);
    const listed: unknown[] = [];
    for await (const entry of other!.iterator()) listed.push(entry);
    expect(Object.fromEntries(listed as [string, number][])).toEqual({ ann: 1, bob: 2 });
    await other!.clear();
    expect(await users!.hasMany(["ann", "bob"])).toEqual([false, false]);
    await users!.disconnect();
    expect(await nested!.get("ann")).toBe(3);
  });
});

test("unstorage: bytes, long keys and bases; watchers get the changes of others", async () => {
  await withThreeNodes(async ([a, b]) => {
    const [writer, reader] = [createDriver(a), createDriver(b)];
    const events: string[] = [];
    await reader.ready();
    reader.watch((event, key) => events.push(`${event} ${key.slice(0, 5)} ${key.length}`));
    const bytes = Uint8Array.from({ length: 256 }, (_, i) => i);
    const long = `pages:${"é".repeat(5000)}`;
    await writer.setItemRaw("pagesize", bytes);
    await writer.setItem(long, "text");
    ((await reader.getItemRaw("pagesize")) as Uint8Array).fill(0);
    expect([...((await reader.getItemRaw("pagesize")) as Uint8Array)]).toEqual([...bytes]);
    expect(await reader.getKeys("pages")).toEqual([long]);
    await writer.clear("pages:");
    expect(await reader.getKeys()).toEqual(["pagesize"]);
    expect(events).toEqual(["update pages 8", "update pages 5006", "remove pages 5006"]);
  });
});

test("bad options and values are refused at once, and cost no other value", async () => {
  await inVirtualTime(async (cluster) => {
    const node = await cluster.launch({ name: "a" });
    for (const options of [{ maxbytes: 1 }, { maxBytes: 1 }, { name: "" }, { ttl: -1 }, null]) {
      expect(() => createDriver(node, options as never)).toThrow(/^\w+: .*(expected|no such)/u);
    }
    const driver = createDriver(node, { maxBytes: 4096 });
    expect(() => createDriver(node)).toThrow("maxBytes: expected 4096");
    await driver.setItem("kept", "1");
    const began = cluster.now();
    const refused = await Promise.allSettled([
      driver.setItem("large", "x".repeat(4000)),
      driver.setItem("k".repeat(20_000), "1"),
      driver.setItem("time", "1", { ttl: NaN }),
      driver.setItemRaw("object", {}),
    ]);
    const codes = ["ERR_MESSAGE_TOO_LARGE", "ERR_OPTION", "ERR_OPTION", "ERR_OPTION"];
    expect(refused).toMatchObject(codes.map((code) => ({ reason: { code } })));
    expect(cluster.now()).toBe(began);
    await node.map("unstorage cache").set("kforeign", new Uint8Array(3));
    expect(await driver.getKeys()).toEqual(["kept"]);
    await driver.close();
    await expect(driver.getItem("kept")).rejects.toMatchObject({ code: "ERR_STATE" });
  });
});

test("a store that has not reached its cluster is ready, but not complete", async () => {
  await inVirtualTime(async (cluster) => {
    await cluster.launch({ name: "seed" });
    cluster.pause("seed", "1m");
    const node = await cluster.launch({ name: "a", seeds: ["seed"] });
    node.on("trouble", () => {});
    const store = createKeyvStore(node);
    await store.ready();
    await expect(store.ready({ complete: true })).rejects.toMatchObject({ code: "ERR_SEPARATED" });
  });
});

test("a paused instance delays only one write, by 0.75 s", async () => {
  await withThreeNodes(async (nodes, cluster) => {
    const stores = nodes.map((node) => createKeyvStore(node));
    await Promise.all(stores.map((store) => store.ready()));
    const keyv = new Keyv<number>({ store: stores[0]! });
    await keyv.set("price", 0);
    cluster.pause("c");
    const began = cluster.now();
    for (const price of [1, 2, 3]) await keyv.set("price", price);
    expect(cluster.now() - began).toBeCloseTo(750, -2);
  });
});
