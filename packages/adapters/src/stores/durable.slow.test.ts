/** Keyv and unstorage with the option `durable`. */
import { Cacheable } from "cacheable";
import { VirtualDatabase } from "hearsay/sim";
import { Keyv } from "keyv";
import { createStorage } from "unstorage";
import { expect, onTestFinished, test, vi } from "vitest";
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
    const [a, b] = stores.map((store) => new Keyv({ store })) as [Keyv, Keyv];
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
    createKeyvStore(b, { maxBytes: 4096 });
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
  const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
  onTestFinished(() => warn.mockRestore());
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

test.each(["set", "delete", "clear"] as const)(
  "a failed %s is reported once a minute, even if the framework hides the error",
  (method) =>
    inVirtualTime(async (cluster) => {
      const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
      onTestFinished(() => warn.mockRestore());
      const database = new VirtualDatabase(cluster);
      const [node] = await cluster.form(["a"], { database });
      const troubles: string[] = [];
      node.on("trouble", ({ error }) => {
        if (error.message.includes("Keyv store")) troubles.push(error.message);
      });
      const cache = new Cacheable({ secondary: createKeyvStore(node, DURABLE) });
      const keyv = new Keyv({ store: createKeyvStore(node, { ...DURABLE, name: "direct" }) });
      await cache.set("tea", 12);
      database.isDown = true;
      // cacheable resolves although its second layer has failed.
      await cache[method]("tea", 13 as never);
      await cache[method]("tea", 13 as never);
      expect(troubles).toEqual([expect.stringContaining('the Keyv store "cache" failed')]);
      const warning = expect.objectContaining({ code: "ERR_DATABASE", message: troubles[0] });
      expect(warn).toHaveBeenCalledWith(warning);
      await expect(keyv.set("tea", 13)).rejects.toMatchObject({ code: "ERR_DATABASE" });
    }),
);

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

test("a store that becomes durable beside its copy in memory refuses every call, in each attempt", () =>
  inVirtualTime(async (cluster) => {
    const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
    onTestFinished(() => warn.mockRestore());
    const database = new VirtualDatabase(cluster);
    const [old] = await cluster.form(["old"], { database });
    const before = createKeyvStore(old);
    await before.set("tea", "12");
    const refusal = { code: "ERR_OPTION", message: expect.stringContaining("copy the values") };
    // The database has marked the map as migrated by the second attempt, which therefore waits less.
    for (const name of ["first", "second"]) {
      const node = await cluster.launch({ name, database });
      const store = createKeyvStore(node, DURABLE);
      const calls = [store.ready(), store.set("milk", "3"), store.get("tea")];
      await Promise.all(calls.map((call) => expect(call).rejects.toMatchObject(refusal)));
      await expect(store.set("milk", "3")).rejects.toMatchObject(refusal);
      await cluster.sleep("5s");
      await node.close();
    }
    expect(warn.mock.calls).toMatchObject([[refusal], [refusal]]);
    expect(await before.get("tea")).toBe("12");
  }));

test("a durable store starts with its own name, beside its own cache, or once it has values", () =>
  inVirtualTime(async (cluster) => {
    const database = new VirtualDatabase(cluster);
    const [old, copying, next] = await cluster.form(["old", "copying", "new"], { database });
    await createKeyvStore(old).set("tea", "12");
    await createKeyvStore(next, { ...DURABLE, name: "own" }).ready();
    const [to, from] = [createKeyvStore(copying, DURABLE), createKeyvStore(copying)];
    for await (const [key, value] of from.iterator()) await to.set(key, value);
    expect(await createKeyvStore(next, DURABLE).get("tea")).toBe("12");
  }));
