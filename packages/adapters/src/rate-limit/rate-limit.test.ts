/** One limit for three instances, through each framework's own limiter. */
import fastifyRateLimit from "@fastify/rate-limit";
import { rateLimit } from "express-rate-limit";
import fastify from "fastify";
import { expect, onTestFinished, test, vi } from "vitest";
import { createExpressStore } from "../entry/express-rate-limit.ts";
import { createFastifyStore } from "../entry/fastify-rate-limit.ts";
import type { HitsCallback } from "../entry/fastify-rate-limit.ts";
import { createStorage } from "../entry/nestjs-throttler.ts";
import { withThreeNodes } from "../test/cluster.ts";

test("a store of express-rate-limit counts the hits of all instances", async () => {
  // Reset times count from the real clock, which must not move while virtual time passes.
  vi.setSystemTime(Date.now());
  onTestFinished(() => void vi.useRealTimers());
  await withThreeNodes(async (nodes) => {
    const stores = nodes.map((node) => createExpressStore(node));
    for (const store of stores) store.init({ windowMs: 60_000 });
    for (let i = 0; i < 30; i++) await stores[i % 3]?.increment("client");
    const hits = await Promise.all(stores.map((store) => store.get("client")));
    expect(hits.map((one) => one?.totalHits)).toEqual([30, 30, 30]);
    const resets = hits.map((one) => one?.resetTime.getTime() ?? 0);
    expect(Math.max(...resets) - Math.min(...resets)).toBeLessThan(20);
    await stores[0]?.decrement("client");
    expect((await stores[1]?.increment("client"))?.totalHits).toBe(30);
    await stores[1]?.increment("refunded");
    await stores[1]?.decrement("refunded");
    expect((await stores[1]?.get("refunded"))?.totalHits).toBe(0);
    await stores[2]?.resetKey("client");
    for (const store of stores) expect(await store.get("client")).toBeUndefined();
    for (const store of stores) await store.shutdown();
  });
});

test("a limiter of Express refuses what another instance has let through", async () => {
  await withThreeNodes(async (nodes) => {
    const limiters = nodes.map((node) => {
      const store = createExpressStore(node, { name: "express" });
      return { store, limit: rateLimit({ limit: 5, windowMs: 60_000, store, validate: false }) };
    });
    const statuses: number[] = [];
    for (let i = 0; i < 9; i++) {
      await new Promise<void>((resolve) => {
        const request = { ip: "10.0.0.1", headers: {}, app: { get: () => false } };
        const response = {
          headersSent: false,
          writableEnded: false,
          setHeader: () => {},
          status: (status: number) => {
            statuses.push(status);
            return response;
          },
          send: () => resolve(),
        };
        const next = (): void => {
          statuses.push(200);
          resolve();
        };
        const { limit } = limiters[i % 3] as (typeof limiters)[0];
        void limit(request as never, response as never, next);
      });
    }
    expect(statuses).toEqual([200, 200, 200, 200, 200, 429, 429, 429, 429]);
    for (const { store } of limiters) await store.shutdown();
  });
});

test("a limiter of Fastify does, too, and routes have counts of their own", async () => {
  await withThreeNodes(async (nodes) => {
    const stores = nodes.map((node) => createFastifyStore(node, { name: "fastify" }));
    const apps = await Promise.all(
      stores.map(async (store) => {
        const app = fastify();
        await app.register(fastifyRateLimit, { max: 4, timeWindow: 60_000, store });
        app.get("/", () => "ok");
        app.get("/own", { config: { rateLimit: { max: 1 } } }, () => "ok");
        return app;
      }),
    );
    const statuses: number[] = [];
    for (let i = 0; i < 6; i++) {
      statuses.push((await apps[i % 3]?.inject("/"))?.statusCode ?? 0);
    }
    statuses.push((await apps[0]?.inject("/own"))?.statusCode ?? 0);
    statuses.push((await apps[1]?.inject("/own"))?.statusCode ?? 0);
    expect(statuses).toEqual([200, 200, 200, 200, 429, 429, 200, 429]);
    const limiter = new stores[2]!();
    const currentOf = (act: (callback: HitsCallback) => void): Promise<number | undefined> => {
      return new Promise((resolve) => act((_, hits) => resolve(hits?.current)));
    };
    expect(await currentOf((callback) => limiter.read("new", callback))).toBe(0);
    await currentOf((callback) => limiter.incr("new", callback, 60_000, 4));
    await currentOf((callback) => limiter.incr("new", callback, 60_000, 4));
    expect(await currentOf((callback) => limiter.decr("new", callback, 60_000))).toBe(1);
    expect(await currentOf((callback) => limiter.read("new", callback))).toBe(1);
    await Promise.all(apps.map((app) => app.close()));
    for (const store of stores) await store.close();
  });
});

test("limiters of Fastify prolong the window of a client that goes on, as the options of each route say", async () => {
  await withThreeNodes(async (nodes) => {
    const stores = nodes.map((node) => createFastifyStore(node, { name: "growing" }));
    const apps = await Promise.all(
      stores.map(async (store) => {
        const app = fastify();
        const options = { max: 1, timeWindow: 20_000, exponentialBackoff: true };
        await app.register(fastifyRateLimit, { ...options, store });
        app.get("/", () => "ok");
        app.get("/renewed", { config: { rateLimit: { continueExceeding: true } } }, () => "ok");
        return app;
      }),
    );
    const waits = async (url: string): Promise<unknown[]> => {
      const found: unknown[] = [];
      for (let i = 0; i < 5; i++) {
        found.push((await apps[i % 3]?.inject(url))?.headers["retry-after"]);
      }
      return found;
    };
    expect(await waits("/")).toEqual([undefined, "20", "40", "80", "160"]);
    expect(await waits("/renewed")).toEqual([undefined, "20", "20", "20", "20"]);
    await Promise.all(apps.map((app) => app.close()));
    for (const store of stores) await store.close();
  });
});

test("a storage of Nest's throttler blocks a client everywhere for a while", async () => {
  await withThreeNodes(async (nodes, cluster) => {
    const storages = nodes.map((node) => createStorage(node, { name: "nest" }));
    const hit = async (i: number) => storages[i]?.increment("client", 60_000, 3, 400, "short");
    for (let i = 0; i < 3; i++) {
      expect(await hit(i)).toMatchObject({ totalHits: i + 1, isBlocked: false, timeToExpire: 60 });
    }
    expect(await hit(0)).toMatchObject({ isBlocked: true, timeToBlockExpire: 1 });
    expect(await hit(1)).toMatchObject({ totalHits: 4, isBlocked: true });
    await cluster.sleep(420);
    expect(await hit(2)).toMatchObject({ totalHits: 1, isBlocked: false });
    for (const storage of storages) await storage.onApplicationShutdown();
  });
});

test("an instance that comes later learns the counts, and those of a dead one stay", async () => {
  await withThreeNodes(async (nodes) => {
    const [a, b, c] = nodes;
    const first = createExpressStore(a, { name: "late" });
    first.init({ windowMs: 60_000 });
    for (let i = 0; i < 7; i++) await first.increment("client");
    const second = createExpressStore(b, { name: "late" });
    expect((await second.get("client"))?.totalHits).toBe(7);
    await first.shutdown();
    const third = createExpressStore(c, { name: "late" });
    expect((await second.increment("client")).totalHits).toBe(8);
    await Promise.all([second.shutdown(), third.shutdown()]);
  });
});

test("a store with a node of its own can be ended twice, as Nest does", async () => {
  const storage = createStorage({ name: "alone", bind: "127.0.0.1:0" });
  await storage.increment("client", 60_000, 3, 400, "short");
  await Promise.all([storage.onApplicationShutdown(), storage.onApplicationShutdown()]);
  await storage.onApplicationShutdown();
});

test("each hit has a number of its own, whoever asks at the same time, also when an instance is gone", async () => {
  await withThreeNodes(async (nodes) => {
    const stores = nodes.map((node) => createExpressStore(node, { name: "exact" }));
    for (const store of stores) store.init({ windowMs: 60_000 });
    const keys = Array.from({ length: 20 }, (_, i) => `client ${i}`);
    for (const key of keys) {
      const hits = await Promise.all(
        Array.from({ length: 30 }, (_, i) => stores[i % 3]?.increment(key)),
      );
      const totals = hits.map((hit) => hit?.totalHits ?? 0).toSorted((a, b) => a - b);
      expect(totals).toEqual(Array.from({ length: 30 }, (_, i) => i + 1));
    }
    await stores[2]?.shutdown();
    for (const key of keys) {
      await stores[0]?.increment(key);
      expect((await stores[1]?.increment(key))?.totalHits).toBe(32);
    }
    await Promise.all([stores[0]?.shutdown(), stores[1]?.shutdown()]);
  });
});
