/** Caches of three instances drop or take what another one writes. */
import { BentoCache, bentostore } from "bentocache";
import { memoryDriver } from "bentocache/drivers/memory";
import { Cacheable } from "cacheable";
import type { HearsayNode } from "hearsay";
import { expect, test, vi } from "vitest";
import { hearsayBus } from "../entry/bentocache.ts";
import { createProvider } from "../entry/cacheable.ts";
import { inVirtualTime, startOnLoopback, withThreeNodes } from "../test/cluster.ts";

test("cacheable: a value that one instance sets or deletes is set or deleted at all", async () => {
  await withThreeNodes(async (nodes, cluster) => {
    const providers = nodes.map((node) => createProvider(node));
    const caches = providers.map((qified) => new Cacheable({ sync: { qified } }));
    await cluster.sleep(150);
    for (let i = 0; i < 100; i++) await caches[i % 3]?.set(`k${i % 10}`, i);
    await cluster.sleep(100);
    await caches[0]?.delete("k0");
    await caches[1]?.set("k1", "last");
    await cluster.sleep(100);
    for (const cache of caches) {
      expect(await cache.get("k0")).toBeUndefined();
      expect(await cache.get("k1")).toBe("last");
    }
    for (const provider of providers) await provider.disconnect();
  });
});

test("bentocache: each instance drops its copy when another one writes", async () => {
  await withThreeNodes(async (nodes, cluster) => {
    const caches = nodes.map((node) => {
      const store = bentostore()
        .useL1Layer(memoryDriver({ maxItems: 100 }))
        .useBus(hearsayBus(node, { name: "bento" }));
      return new BentoCache({ default: "main", stores: { main: store } });
    });
    await cluster.sleep(150);
    for (const [i, cache] of caches.entries()) await cache.set({ key: `of ${i}`, value: i });
    for (const cache of caches) {
      await cache.getOrSet({ key: "price", factory: () => 1 });
    }
    await cluster.sleep(100);
    await caches[2]?.set({ key: "price", value: 2 });
    await cluster.sleep(100);
    const prices = await Promise.all(
      caches.map((cache) => cache.getOrSet({ key: "price", factory: () => 2 })),
    );
    expect(prices).toEqual([2, 2, 2]);
    for (const cache of caches) await cache.disconnectAll();
  });
});

test("bentocache: others hear of the first write, with which a cache begins to listen", async () => {
  await withThreeNodes(async (nodes, cluster) => {
    const caches = nodes.slice(0, 2).map((node) => {
      const bus = hearsayBus(node, { name: "late" });
      const store = bentostore().useL1Layer(memoryDriver({})).useBus(bus);
      return new BentoCache({ default: "main", stores: { main: store } });
    });
    for (const [i, cache] of caches.entries()) await cache.set({ key: "price", value: i });
    await cluster.sleep(100);
    expect(await caches[0]?.get({ key: "price" })).toBeUndefined();
    for (const cache of caches) await cache.disconnectAll();
  });
});

test("cacheable: a script that deletes a key and ends at once is heard", async () => {
  const node = await startOnLoopback("server", []);
  const provider = createProvider(node, { name: "script" });
  const server = new Cacheable({ sync: { qified: provider } });
  await server.primary.set("price", 1);
  const own = { name: "script", bind: "127.0.0.1:0", seeds: [node.address] };
  const qified = createProvider(own, { name: "script" });
  await new Cacheable({ sync: { qified } }).delete("price");
  await qified.disconnect();
  await expect.poll(() => server.get("price")).toBeUndefined();
  await node.close();
});

test("cacheable: what an instance has set arrives although it disconnects at once", async () => {
  await withThreeNodes(async (nodes, cluster) => {
    const providers = nodes.slice(0, 2).map((node) => createProvider(node, { name: "large" }));
    const [writer, reader] = providers.map((qified) => new Cacheable({ sync: { qified } }));
    await cluster.sleep(100);
    // More than can be under way at once.
    const value = "x".repeat(9_000_000);
    await writer!.set("large", value);
    await providers[0]!.disconnect();
    expect((await reader!.get("large")) === value).toBe(true);
    await providers[1]!.disconnect();
  });
});

test("no instance keeps an old value, whichever dies, stands still or comes back", async () => {
  await inVirtualTime(async (cluster) => {
    const caches = new Map<string, { cacheable: Cacheable; bento: ReturnType<typeof bentoOn> }>();
    const names = ["ann", "bob", "cem"];
    await cluster.form(names, {}, (node) => {
      const cacheable = new Cacheable({ sync: { qified: createProvider(node) } });
      caches.set(node.name, { cacheable, bento: bentoOn(node) });
    });
    const keys = Array.from({ length: 10 }, (_, i) => `key ${i}`);
    const values = new Map<string, number>();
    let count = 0;
    const write = async (writers: readonly string[], seconds: number): Promise<void> => {
      for (let round = 0; round < 2 * seconds; round++) {
        for (const [i, key] of keys.entries()) {
          const { cacheable, bento } = caches.get(writers[i % writers.length]!)!;
          values.set(key, ++count);
          await cacheable.set(key, count);
          await bento.set({ key, value: count });
        }
        await cluster.sleep(500);
      }
    };
    const expectNoOldValue = async (): Promise<void> => {
      await cluster.sleep("5s");
      for (const [name, { cacheable, bento }] of caches) {
        for (const [key, value] of values) {
          const found = [await cacheable.get(key), await bento.get({ key })];
          expect(
            found.map((one) => one ?? value),
            `${key} at ${name}`,
          ).toEqual([value, value]);
        }
      }
    };
    await write(names, 3);
    cluster.pause("bob");
    await write(["ann", "cem"], 12);
    cluster.resume("bob");
    await expectNoOldValue();
    await cluster.kill("ann");
    await write(["bob", "cem"], 3);
    await cluster.restart("ann");
    await write(["bob", "cem"], 3);
    await expectNoOldValue();
  });
});

function bentoOn(node: HearsayNode) {
  const bus = hearsayBus(node, { name: "bento" });
  const main = bentostore().useL1Layer(memoryDriver({})).useBus(bus);
  return new BentoCache({ default: "main", stores: { main } });
}

test("cacheable: others drop their copies of a value that cannot be sent", async () => {
  const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
  await withThreeNodes(async (nodes, cluster) => {
    const [writer, reader] = nodes.map(
      (node) => new Cacheable({ sync: { qified: createProvider(node) } }),
    );
    await cluster.sleep(100);
    await reader!.primary.set("price", 1);
    await writer!.set("price", 2n);
    await cluster.sleep(100);
    expect(await reader!.get("price")).toBeUndefined();
    expect(warn).toHaveBeenCalledOnce();
  }).finally(() => warn.mockRestore());
});
