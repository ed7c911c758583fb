/** The setups that the page recommends: memory, a shared second layer, and notices. */
import { BentoCache, bentostore } from "bentocache";
import { memoryDriver } from "bentocache/drivers/memory";
import { Cacheable } from "cacheable";
import type { HearsayNode } from "hearsay";
import { VirtualDatabase } from "hearsay/sim";
import { afterEach, expect, test, vi } from "vitest";
import { hearsayBus, hearsayDriver } from "../entry/bentocache.ts";
import { createProvider } from "../entry/cacheable.ts";
import { createKeyvStore } from "../entry/keyv.ts";
import * as versions from "../node/installed-version.ts";
import { inVirtualTime, withThreeNodes } from "../test/cluster.ts";

afterEach(() => void vi.restoreAllMocks());

/** What both frameworks can do. */
interface Cache {
  get(key: string): Promise<unknown>;
  fill(key: string, source: () => string): Promise<unknown>;
  set(key: string, value: string, tags?: string[]): Promise<unknown>;
  delete(key: string): Promise<unknown>;
  deleteByTag(tag: string): Promise<unknown>;
  clear(): Promise<unknown>;
}

function bentoOn(node: HearsayNode, maxBytes?: number) {
  const layers = bentostore().useL1Layer(memoryDriver({}));
  const main = layers.useL2Layer(hearsayDriver(node, { maxBytes })).useBus(hearsayBus(node));
  return new BentoCache({ default: "main", stores: { main } });
}

/** Each returns a cache without a namespace, and one with. */
const SETUPS: Record<string, (node: HearsayNode) => Cache[]> = {
  bentocache(node) {
    const root = bentoOn(node);
    return [root.use(), root.namespace("users")].map((cache) => ({
      get: (key) => cache.get({ key }),
      fill: (key, factory) => cache.getOrSet({ key, factory }),
      set: (key, value, tags = []) => cache.set({ key, value, tags }),
      delete: (key) => cache.delete({ key }),
      deleteByTag: (tag) => cache.deleteByTag({ tags: [tag] }),
      clear: () => cache.clear(),
    }));
  },
  cacheable(node) {
    const sync = { qified: createProvider(node) };
    return [{}, { namespace: "users" }].map((options) => {
      const cache = new Cacheable({
        ...options,
        secondary: createKeyvStore(node),
        sync,
        tags: true,
      });
      return {
        get: (key) => cache.get(key),
        fill: (key, source) => cache.getOrSet(key, async () => source()),
        set: (key, value, tags = []) => cache.set(key, value, { tags }),
        delete: (key) => cache.delete(key),
        deleteByTag: (tag) => cache.tags.invalidateTag(tag),
        clear: () => cache.clear(),
      };
    });
  },
};

const readAll = (caches: readonly Cache[], key: string) =>
  Promise.all(caches.map((cache) => cache.get(key)));
const NONE = [undefined, undefined, undefined];

test.each(Object.entries(SETUPS))(
  "%s: filling empties no other cache; set, delete, tags and clear show at all when they resolve",
  async (_, setup) => {
    await withThreeNodes(async (nodes, cluster) => {
      const all = nodes.map((node) => setup(node));
      const roots = all.map(([root]) => root!);
      for (const caches of [roots, all.map(([, users]) => users!)]) {
        const [a, b, c] = caches;
        const source = vi.fn<() => string>(() => "filled");
        for (let i = 0; i < 12; i++) await caches[i % 3]!.fill("price", source);
        expect(source).toHaveBeenCalledOnce();
        const changes = [() => a!.delete("price"), () => c!.deleteByTag("tea"), () => c!.clear()];
        for (const [i, change] of changes.entries()) {
          await b!.set("price", `${i}`, ["tea"]);
          expect(await readAll(caches, "price")).toEqual([`${i}`, `${i}`, `${i}`]);
          await cluster.sleep(10);
          await change();
          expect(await readAll(caches, "price")).toEqual(NONE);
          // bentocache compares the times of tags and values by the real clock.
          const now = Date.now();
          vi.spyOn(Date, "now").mockReturnValue(now + 1);
        }
        if (caches === roots) await a!.set("price", "of the root");
      }
      expect(await roots[1]!.get("price")).toBe("of the root");
    });
  },
);

test.each(Object.entries(SETUPS))(
  "%s: an instance that reads all the time keeps no old value after a partition",
  async (_, setup) => {
    await withThreeNodes(async (nodes, cluster) => {
      const caches = nodes.map((node) => setup(node)[0]!);
      for (const key of ["set", "deleted"]) await caches[0]!.set(key, "old");
      const read = () => Promise.all([caches[2]!.get("set"), caches[2]!.get("deleted")]);
      expect(await read()).toEqual(["old", "old"]);
      cluster.partition(["a", "b"], ["c"]);
      await cluster.sleep("30s");
      await caches[0]!.set("set", "new");
      await caches[0]!.delete("deleted");
      cluster.repair();
      await cluster.until(() => nodes[2].member("a")?.state === "alive");
      for (let i = 0; i < 300; i++) await Promise.all([read(), cluster.sleep(5)]);
      await cluster.sleep("10s");
      expect(await read()).toEqual(["new", undefined]);
    });
  },
);

test("bentocache: a notice that overtakes the second layer leaves no old value", async () => {
  await withThreeNodes(async ([a, b]) => {
    const layer = hearsayDriver(a).factory({ prefix: "bentocache" });
    const reader = bentoOn(b);
    await reader.set({ key: "price", value: 1 });
    // The notice has come and gone, and the reader has filled its first layer again.
    expect(await reader.get({ key: "price" })).toBe(1);
    await layer.set("price", JSON.stringify({ value: 2, createdAt: 0 }));
    expect(await reader.get({ key: "price" })).toBe(2);
  });
});

test("bentocache: a value that is too large is reported, and no instance keeps the old one", async () => {
  const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
  await withThreeNodes(async ([a, b]) => {
    const [writer, reader] = [bentoOn(a, 4096), bentoOn(b, 4096)];
    await reader.set({ key: "page", value: "old" });
    await writer.set({ key: "page", value: "x".repeat(5000) });
    expect(await reader.get({ key: "page" })).toBeUndefined();
    expect(warn.mock.calls).toMatchObject([[{ code: "ERR_MESSAGE_TOO_LARGE" }]]);
  });
});

test.each([{ maxBytes: 60_000 }, { durable: true }])(
  "cacheable: no instance keeps the old copy of a value that the store refuses, with %o",
  (options) =>
    inVirtualTime(async (cluster) => {
      const nodes = await cluster.form(["a", "b"], { database: new VirtualDatabase(cluster) });
      const [writer, reader] = nodes.map((node) => {
        const sync = { qified: createProvider(node) };
        return new Cacheable({ secondary: createKeyvStore(node, options), sync });
      }) as [Cacheable, Cacheable];
      await cluster.sleep("10s");
      const large = "x".repeat(70_000);
      for (const key of ["page", "list", "small"]) await reader.set(key, "old");
      await writer.set("page", large);
      expect(await reader.get("page")).toBeUndefined();
      await writer.setMany([
        { key: "list", value: large },
        { key: "small", value: "new" },
      ]);
      expect(await reader.getMany(["list", "small"])).toEqual([undefined, "new"]);
    }),
);

test("cacheable: a durable store that only shares the cache's name keeps its value after a refusal", () =>
  inVirtualTime(async (cluster) => {
    const [node] = await cluster.form(["a"], { database: new VirtualDatabase(cluster) });
    await new Cacheable({ sync: { qified: createProvider(node) } }).set("price", 1);
    const store = createKeyvStore(node, { durable: true });
    await store.set("cart", "old");
    await expect(store.set("cart", "x".repeat(70_000))).rejects.toThrow("at most");
    expect(await store.get("cart")).toBe("old");
  }));

test("cacheable: a version that ignores the provider is refused", () => {
  vi.spyOn(versions, "installedVersion").mockReturnValue("2.0.3");
  expect(() => createProvider()).toThrow("cacheable 2.1.1 or later");
});

test("cacheable: what a new instance fills before it has met the others stays in their caches", async () => {
  await inVirtualTime(async (cluster) => {
    const cacheOn = (node: HearsayNode) =>
      new Cacheable({ sync: { qified: createProvider(node) } });
    const old = cacheOn(await cluster.launch({ name: "old" }));
    await cacheOn(await cluster.launch({ name: "new", seeds: ["old"] })).set("price", 1);
    await cluster.sleep("5s");
    expect(await old.get("price")).toBe(1);
  });
});

test("cacheable: two writes of a key at the same time leave no copies that differ", async () => {
  await withThreeNodes(async (nodes, cluster) => {
    const caches = nodes.map((node) => new Cacheable({ sync: { qified: createProvider(node) } }));
    await cluster.sleep(100);
    await Promise.all([caches[0]!.set("price", 1), caches[1]!.set("price", 2)]);
    await cluster.sleep(100);
    expect(await Promise.all(caches.map((cache) => cache.get("price")))).toEqual(NONE);
  });
});

test("cacheable: a deletion that arrives together with the value before it wins", async () => {
  await withThreeNodes(async ([a, b], cluster) => {
    const cacheOn = (node: HearsayNode) =>
      new Cacheable({ sync: { qified: createProvider(node) } });
    const [writer, reader] = [cacheOn(a), cacheOn(b)];
    await cluster.sleep(100);
    cluster.pause(b, 200);
    for (const key of ["kept", "price"]) await writer.set(key, 1);
    await writer.delete("price");
    await cluster.sleep("1s");
    expect(await reader.getMany(["kept", "price"])).toEqual([1, undefined]);
  });
});

test("bentocache: a bus and a layer close before their first use, and the cache after them", async () => {
  await withThreeNodes(async ([node]) => {
    const [bus, layer] = [hearsayBus(node), hearsayDriver(node)];
    const main = bentostore().useL1Layer(memoryDriver({})).useL2Layer(layer).useBus(bus);
    await Promise.all([bus.close(), layer.close()]);
    await new BentoCache({ default: "main", stores: { main } }).disconnectAll();
    expect([node.local.state, node.maps()]).toEqual(["alive", []]);
    expect(() => hearsayBus(node, { nam: "x" } as never)).toThrow("did you mean name?");
  });
});

test("cacheable: all read a write once it resolves, also while older messages are on their way", () =>
  withThreeNodes(async (nodes, cluster) => {
    const caches = nodes.map((node) => SETUPS["cacheable"]!(node)[0]!);
    await cluster.sleep("2s");
    // At c, the message of a comes between the value of b and the message of b.
    cluster.links.setLatency(20, { kind: "way", from: ["a"], to: ["c"], both: false });
    cluster.links.setLatency(14, { kind: "way", from: ["b"], to: ["c"], both: false });
    for (let i = 0; i < 20; i++) {
      await caches[i % 2]!.set("key", `${i}`);
      for (let reads = 0; reads < 30 * (i % 2); reads++) {
        expect(await caches[2]!.get("key")).toBe(`${i}`);
        await cluster.sleep(1);
      }
    }
  }));
