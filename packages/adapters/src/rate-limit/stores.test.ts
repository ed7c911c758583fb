/** Names, refunds, resets, the first hits and the versions of frameworks, at the stores themselves. */
import type { HearsayNode } from "hearsay";
import { afterEach, expect, test, vi } from "vitest";
import { createExpressStore } from "../entry/express-rate-limit.ts";
import type { HearsayStore } from "../entry/express-rate-limit.ts";
import { createFastifyStore } from "../entry/fastify-rate-limit.ts";
import type { FastifyStore } from "../entry/fastify-rate-limit.ts";
import { createStorage } from "../entry/nestjs-throttler.ts";
import { inVirtualTime, withThreeNodes } from "../test/cluster.ts";
import { windowAndLimit } from "./fastify-arguments.ts";
import * as versions from "../node/installed-version.ts";

afterEach(() => void vi.restoreAllMocks());

/** Enough that each instance counts some. */
const KEYS = Array.from({ length: 12 }, (_, i) => `client ${i}`);

function each<T>(nodes: readonly HearsayNode[], make: (node: HearsayNode) => T): [T, T, T] {
  return nodes.map((node) => make(node)) as [T, T, T];
}

async function hit(store: HearsayStore, key: string): Promise<number> {
  return (await store.increment(key)).totalHits;
}

function hitAll(store: HearsayStore): Promise<number[]> {
  return Promise.all(KEYS.map((key) => hit(store, key)));
}

function all(total: number): number[] {
  return KEYS.map(() => total);
}

function incr(store: FastifyStore, ...numbers: [number?, number?]): Promise<unknown> {
  return new Promise((done) => store.incr("a", (error, hits) => done(error ?? hits), ...numbers));
}

test("stores count by their names in any order of creation, and a second unnamed store is refused", async () => {
  await withThreeNodes(async (nodes) => {
    const early = createExpressStore(nodes[0], { name: "login" });
    const firsts = each(nodes, createExpressStore);
    const seconds = each(nodes, (node) =>
      node === nodes[0] ? early : createExpressStore(node, { name: "login" }),
    );
    for (const create of [createExpressStore, createFastifyStore, createStorage]) {
      expect(() => create(nodes[0])).toThrow(
        expect.objectContaining({ code: "ERR_OPTION", message: expect.stringContaining("both") }),
      );
    }
    for (const [i, store] of firsts.entries()) expect(await hit(store, "a")).toBe(i + 1);
    for (const [i, store] of seconds.entries()) expect(await hit(store, "a")).toBe(i + 1);
    expect(firsts[0].prefix).not.toBe(seconds[0].prefix);
    await firsts[0].close();
    expect(await hit(createExpressStore(nodes[0], { name: "default" }), "a")).toBe(4);
  });
});

test("a name that is taken, and bad options, are refused", async () => {
  await withThreeNodes(async ([node]) => {
    const name = "n".repeat(108);
    createStorage(node, { name });
    for (const options of [{ name }, { name: `${name}n` }, { name: 1 }, { prefix: "a" }, null]) {
      expect(() => createExpressStore(node, options as never)).toThrow(
        expect.objectContaining({ code: "ERR_OPTION", message: expect.stringContaining("store") }),
      );
    }
  });
});

test("keys that are long, or no text, are counted", async () => {
  await withThreeNodes(async (nodes) => {
    const stores = each(nodes, createExpressStore);
    for (const key of ["", 7, undefined, "k".repeat(2 << 20), `${"k".repeat(2 << 20)}2`]) {
      for (const [i, store] of stores.entries()) expect(await hit(store, key as never)).toBe(i + 1);
    }
  });
});

test("a refund holds at all instances, whichever has counted the hit, and gives no credit", async () => {
  await withThreeNodes(async (nodes) => {
    const [a, b, c] = each(nodes, createExpressStore);
    for (const store of [a, b, c]) store.init({ windowMs: 60_000, limit: 3 });
    for (const store of [a, a, b, b]) await hitAll(store);
    for (const store of [a, c, c]) await Promise.all(KEYS.map((key) => store.decrement(key)));
    expect(await hitAll(b)).toEqual(all(2));
    await Promise.all([a, b, c, a, b].flatMap((one) => KEYS.map((key) => one.decrement(key))));
    expect(await hitAll(c)).toEqual(all(1));
    // Express does not wait for a refund.
    for (const key of KEYS) void a.decrement(key);
    expect(await hitAll(a)).toEqual(all(1));
    await a.decrement("unknown");
    expect(await b.get("unknown")).toBeUndefined();
  });
});

test.each(["resetKey", "resetAll"] as const)(
  "%s holds at all instances when it resolves, and after one has ended",
  async (method) => {
    await withThreeNodes(async (nodes, cluster) => {
      const [a, b, c] = each(nodes, createExpressStore);
      const reset = async (store: HearsayStore): Promise<unknown> => {
        if (method === "resetAll") return store.resetAll();
        return Promise.all(KEYS.map((key) => store.resetKey(key)));
      };
      for (const store of [a, b, c, a]) await hitAll(store);
      await reset(b);
      expect([await hitAll(a), await hitAll(c)]).toEqual([all(1), all(2)]);
      await reset(c);
      await cluster.kill(nodes[2]);
      expect([await hitAll(a), await hitAll(b)]).toEqual([all(1), all(2)]);
    });
  },
);

test("the first hits of a new instance go on from the others' counts", async () => {
  await inVirtualTime(async (cluster) => {
    for (const node of await cluster.form(["a", "b"])) await hitAll(createExpressStore(node));
    const node = await cluster.launch({ name: "c", seeds: ["a"] });
    expect(await hitAll(createExpressStore(node))).toEqual(all(3));
  });
});

test.each(["stays", "ends"])("hits of an instance that joins late count, if it %s", async (end) => {
  await inVirtualTime(async (cluster) => {
    const [server] = await cluster.form(["server"]);
    const store = createExpressStore(server);
    await hitAll(store);
    const node = cluster.createNode({ name: "late", seeds: ["server"] });
    const late = createExpressStore(node);
    expect([await hitAll(late), await hitAll(late)]).toEqual([all(1), all(2)]);
    cluster.pause(server, "1500ms");
    await node.start();
    if (end === "ends") await node.close();
    await cluster.sleep("5s");
    expect(await hitAll(store)).toEqual(all(4));
  });
});

test("each store ends by close() and with its node, and counts alone after that", async () => {
  await withThreeNodes(async ([a, b]) => {
    const open = (node: HearsayNode) => {
      return [
        createExpressStore(node),
        createFastifyStore(node, { name: "fastify" }),
        createStorage(node, { name: "nest" }),
      ] as const;
    };
    const [ofA, ofB] = [open(a), open(b)];
    await hitAll(ofA[0]);
    expect(a.stats().channels.open).toBe(3);
    await Promise.all(ofA.map((store) => store.close()));
    expect(a.stats().channels.open).toBe(0);
    await b.close();
    await Promise.all(ofB.map((store) => store.close()));
    expect([await hitAll(ofA[0]), await hitAll(ofB[0])]).toEqual([all(2), all(2)]);
  });
});

test("window and limit are read from the calls of @fastify/rate-limit 9, 10 and 11", () => {
  for (const [timeWindow, limit, ban] of [
    [60_000, 5, -1],
    [60_000, 5, 5],
    [1000, 1000, -1],
    [1000, 1000, 2],
  ] as const) {
    for (const max of [limit, () => limit]) {
      const options = { timeWindow, max, ban };
      const newer = { ...options, exponentialBackoff: false };
      expect(windowAndLimit(options, limit, ban)).toEqual([timeWindow, limit]);
      expect(windowAndLimit(newer, timeWindow, limit)).toEqual([timeWindow, limit]);
      expect(windowAndLimit({ ...newer, timeWindow: () => 7 }, 7, limit)).toEqual([7, limit]);
    }
  }
});

test("Fastify: limiters without a route count apart, and a call without a window fails", async () => {
  await withThreeNodes(async ([node]) => {
    const root = new (createFastifyStore(node))();
    const limiter = (max: number) => root.child({ routeInfo: {}, max, timeWindow: 9000 });
    expect(await incr(limiter(1))).toEqual({ current: 1, ttl: 9000 });
    expect(await incr(limiter(2))).toMatchObject({ current: 1 });
    expect(await incr(limiter(1))).toMatchObject({ current: 2 });
    expect(await incr(root)).toMatchObject({ code: "ERR_OPTION" });
  });
});

test("Nest with a blockDuration of 0 gives the time until the window ends", async () => {
  await withThreeNodes(async (nodes, cluster) => {
    const [a, b, c] = each(nodes, createStorage);
    await a.increment("client", 60_000, 1, 0, "default");
    await cluster.sleep("20s");
    const refused = { totalHits: 2, isBlocked: true, timeToExpire: 40, timeToBlockExpire: 40 };
    for (const storage of [b, c]) {
      expect(await storage.increment("client", 60_000, 1, 0, "default")).toEqual(refused);
    }
    await cluster.sleep("40s");
    expect(await c.increment("client", 60_000, 1, 0, "default")).toMatchObject({ totalHits: 1 });
  });
});

test("a block of Nest outlasts the window, and hits do not prolong it", async () => {
  await withThreeNodes(async (nodes, cluster) => {
    const storages = each(nodes, createStorage);
    const waits: unknown[] = [];
    for (let i = 0; i < 6; i++) {
      const client = await storages[i % 3]?.increment("client", 5000, 1, 10_000, "default");
      waits.push(client?.timeToBlockExpire);
      await cluster.sleep("3s");
    }
    expect(waits).toEqual([0, 10, 7, 4, 1, 0]);
  });
});

test("@nestjs/throttler 5 is served, and versions that cannot work are refused with a sentence", async () => {
  await withThreeNodes(async (nodes) => {
    const [a, b, c] = each(nodes, createStorage);
    const version = vi.spyOn(versions, "installedVersion").mockReturnValue("5.2.0");
    await a.increment("client", 60_000);
    expect(await b.increment("client", 60_000)).toMatchObject({ totalHits: 2, timeToExpire: 60 });
    version.mockReturnValue("4.2.1");
    await expect(c.increment("client", 60)).rejects.toThrow(/throttler 5\.0\.0 or later.*4\.2\.1/u);
    expect(() => c.getRecord()).toThrow(/throttler 5\.0\.0 or later/u);
    expect(() => createExpressStore(nodes[0], { name: "express" }).incr()).toThrow(
      /express-rate-limit 6\.0\.0/u,
    );
  });
});
