/** Caches of three instances drop or take what another one writes. */
import { BentoCache, bentostore } from "bentocache";
import { memoryDriver } from "bentocache/drivers/memory";
import { Cacheable } from "cacheable";
import { expect, test } from "vitest";
import { hearsayBus } from "../entry/bentocache.ts";
import { createProvider } from "../entry/cacheable.ts";
import { clusterOf } from "../test/cluster.ts";

const nodes = clusterOf("a", "b", "c");
const sleep = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms));

test("cacheable: a value that one instance sets or deletes is set or deleted at all", async () => {
  const providers = nodes.map((node) => createProvider(node));
  const caches = providers.map((qified) => new Cacheable({ sync: { qified } }));
  await sleep(150);
  for (let i = 0; i < 100; i++) await caches[i % 3]?.set(`k${i % 10}`, i);
  await sleep(100);
  await caches[0]?.delete("k0");
  await caches[1]?.set("k1", "last");
  await sleep(100);
  for (const cache of caches) {
    expect(await cache.get("k0")).toBeUndefined();
    expect(await cache.get("k1")).toBe("last");
  }
  for (const provider of providers) await provider.disconnect();
});

test("bentocache: each instance drops its copy when another one writes", async () => {
  const caches = nodes.map((node) => {
    const store = bentostore()
      .useL1Layer(memoryDriver({ maxItems: 100 }))
      .useBus(hearsayBus(node, { name: "bento" }));
    return new BentoCache({ default: "main", stores: { main: store } });
  });
  await sleep(150);
  for (const [i, cache] of caches.entries()) await cache.set({ key: `of ${i}`, value: i });
  for (const cache of caches) {
    await cache.getOrSet({ key: "price", factory: () => 1 });
  }
  await sleep(100);
  await caches[2]?.set({ key: "price", value: 2 });
  await sleep(100);
  const prices = await Promise.all(
    caches.map((cache) => cache.getOrSet({ key: "price", factory: () => 2 })),
  );
  expect(prices).toEqual([2, 2, 2]);
  for (const cache of caches) await cache.disconnectAll();
});

test("bentocache: others hear of the first write, with which a cache begins to listen", async () => {
  const caches = nodes.slice(0, 2).map((node) => {
    const bus = hearsayBus(node, { name: "late" });
    const store = bentostore().useL1Layer(memoryDriver({})).useBus(bus);
    return new BentoCache({ default: "main", stores: { main: store } });
  });
  for (const [i, cache] of caches.entries()) await cache.set({ key: "price", value: i });
  await expect.poll(() => caches[0]?.get({ key: "price" })).toBeUndefined();
  for (const cache of caches) await cache.disconnectAll();
});

test("cacheable: a script that deletes a key and ends at once is heard", async () => {
  const provider = createProvider(nodes[0]!, { name: "script" });
  const server = new Cacheable({ sync: { qified: provider } });
  await server.primary.set("price", 1);
  const own = { name: "script", bind: "127.0.0.1:0", seeds: [nodes[0]!.address] };
  const qified = createProvider(own, { name: "script" });
  await new Cacheable({ sync: { qified } }).delete("price");
  await qified.disconnect();
  await expect.poll(() => server.get("price"), { timeout: 10_000 }).toBeUndefined();
  await provider.disconnect();
});

test("cacheable: what an instance has set arrives although it disconnects at once", async () => {
  const providers = nodes.slice(0, 2).map((node) => createProvider(node, { name: "large" }));
  const [writer, reader] = providers.map((qified) => new Cacheable({ sync: { qified } }));
  await expect
    .poll(() => writer!.set("first", 1).then(() => reader!.get("first")), { timeout: 10_000 })
    .toBe(1);
  // More than can be under way at once.
  const value = "x".repeat(9_000_000);
  await writer!.set("large", value);
  await providers[0]!.disconnect();
  await expect
    .poll(async () => (await reader!.get("large")) === value, { timeout: 10_000 })
    .toBe(true);
  await providers[1]!.disconnect();
});
