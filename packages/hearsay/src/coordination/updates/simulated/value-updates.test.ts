/**
 * Updates of values in maps: changes that depend on the value, from several nodes at once.
 * @module
 */
import { expect, test } from "vitest";
import type { HearsayNode } from "../../../node/node.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";
import { VirtualDatabase } from "../../../../../simulator/src/programs/virtual-database.ts";

const ALL = { policy: "all" } as const;

const count = async (node: HearsayNode, times: number): Promise<void> => {
  const stock = node.map<number>("stock", ALL);
  for (let i = 0; i < times; i++) await stock.update("tea", (value = 0) => value + 1);
};

test("400 increments from two nodes come to 400, on all nodes", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  await cluster.run(async () => {
    const nodes = await cluster.form(["a", "b", "c"], { preset: "local" });
    await Promise.all(nodes.map((node) => node.map("stock", ALL).ready()));
    await Promise.all(nodes.slice(0, 2).map((node) => count(node, 200)));
    await cluster.until(() => nodes.every((node) => node.map("stock").get("tea") === 400));
  });
});

test("updates at once from one node count, too", async () => {
  const cluster = new VirtualCluster({ seed: 2 });
  await cluster.run(async () => {
    const [a, b] = await cluster.form(["a", "b", "c", "d"], { preset: "local" });
    const keys = ["x", "y", "z", "w"];
    const updates = [a, b].flatMap((node) =>
      Array.from({ length: 20 }, (_, i) => {
        const key = keys[i % 4] as string;
        return node.map<number>("all", ALL).update(key, (value = 0) => value + 1);
      }),
    );
    await Promise.all(updates);
    await cluster.until(() => keys.every((key) => a.map("all").get(key) === 10));
  });
});

test("an update can delete, refuse and give up", async () => {
  const cluster = new VirtualCluster({ seed: 4 });
  await cluster.run(async () => {
    const [a, b] = await cluster.form(["a", "b"], { preset: "local" });
    const map = a.map<number>("stock", ALL);
    expect(await map.update("tea", () => 1)).toBe(1);
    await expect(
      map.update("tea", () => {
        throw new Error("sold out");
      }),
    ).rejects.toThrow("sold out");
    expect(await map.update("tea", () => undefined)).toBeUndefined();
    await cluster.until(() => !b.map("stock").has("tea") && !map.has("tea"));
    const signal = AbortSignal.abort(new Error("enough"));
    await expect(map.update("tea", () => 2, { signal })).rejects.toThrow("enough");
    await expect(map.update("tea", () => 2, { timeoutMs: 0 })).rejects.toMatchObject({
      code: "ERR_OPTION",
    });
  });
});

test("additions of all nodes count, and each gets a number of its own", async () => {
  const cluster = new VirtualCluster({ seed: 5 });
  await cluster.run(async () => {
    const nodes = await cluster.form(["a", "b", "c", "d"], { preset: "local" });
    const tickets = await Promise.all(
      Array.from({ length: 400 }, (_, i) => {
        return (nodes[i % 4] as HearsayNode).map<number>("tickets", ALL).add("concert");
      }),
    );
    expect(tickets.toSorted((a, b) => a - b)).toEqual(Array.from({ length: 400 }, (_, i) => i + 1));
    await cluster.until(() => nodes.every((node) => node.map("tickets").get("concert") === 400));
    const [map] = nodes.map((node) => node.map<number>("tickets"));
    expect(await map?.add("concert", -400, { ttlMs: 1000 })).toBe(0);
    await cluster.sleep("3s");
    expect(nodes.map((node) => node.map("tickets").has("concert"))).not.toContain(true);
  });
});

test("only whole numbers are added to, and a number keeps its limits", async () => {
  const cluster = new VirtualCluster({ seed: 6 });
  await cluster.run(async () => {
    const [a] = await cluster.form(["a", "b"], { preset: "local" });
    const map = a.map<number>("mixed", ALL);
    await map.update("word", () => "seven" as never);
    await expect(map.add("word")).rejects.toMatchObject({
      code: "ERR_HANDLER",
      message: expect.stringContaining('"word" does not hold a whole number: "seven"'),
    });
    await map.add("most", Number.MAX_SAFE_INTEGER);
    await expect(map.add("most")).rejects.toThrow("would exceed the range of safe integers");
    await expect(map.add("half", 0.5)).rejects.toMatchObject({ code: "ERR_OPTION" });
    await expect(map.add("x", 1, { ttlMs: 0 })).rejects.toMatchObject({ code: "ERR_OPTION" });
    const encoding = { encode: () => new Uint8Array(1), decode: () => 1 };
    const own = a.map<number>("own", { encoding });
    await expect(own.add("x")).rejects.toMatchObject({ code: "ERR_OPTION" });
  });
});

test("the function sees only values of the owner, not an old copy", async () => {
  const cluster = new VirtualCluster({ seed: 7 });
  await cluster.run(async () => {
    const [a, b, c] = await cluster.form(["a", "b", "c"], { preset: "local" });
    await a.map<number>("stock", ALL).add("tea", 2);
    const seen: unknown[] = [];
    for (const node of [b, c]) {
      await node.map<number>("stock", ALL).update("tea", (pieces = 0) => {
        seen.push(pieces);
        return pieces - 1;
      });
    }
    expect(seen).toEqual([2, 1]);
  });
});

test("an update after a conflict starts from the merged values", async () => {
  const cluster = new VirtualCluster({ seed: 8 });
  await cluster.run(async () => {
    const [a, b] = await cluster.form(["a", "b"], { preset: "local" });
    const merge = (values: readonly string[][]): string[] => values.flat().toSorted();
    const carts = (node: HearsayNode) =>
      node.map("carts", { ...ALL, conflict: "observed-remove", merge });
    await Promise.all([carts(a).set("ann", ["milk"]), carts(b).set("ann", ["tea"])]);
    await cluster.until(() => [a, b].every((node) => carts(node).all("ann").length === 2));
    await carts(a).update("ann", (items = []) => [...items, "rum"]);
    await cluster.sleep("2s");
    expect(carts(b).all("ann")).toEqual([["milk", "tea", "rum"]]);
  });
});

test("a function that hangs holds up its key only until its time is over", async () => {
  const cluster = new VirtualCluster({ seed: 9 });
  await cluster.run(async () => {
    const map = (await cluster.launch({ name: "a" })).map<number>("stock", ALL);
    await map.add("tea");
    const begun = cluster.now();
    const ended = async (update: Promise<unknown>) => {
      const outcome = await update.catch((error) => error.code ?? error);
      return [outcome, Math.round((cluster.now() - begun) / 1000)];
    };
    const caller = new AbortController();
    cluster.setTimeout(() => caller.abort("enough"), "2s");
    const updates = [
      map.update("tea", () => new Promise(() => {}), { timeoutMs: 5000 }),
      map.update("tea", () => 10, { timeoutMs: 1000 }),
      map.update("tea", () => 20, { signal: caller.signal }),
      map.update("tea", (pieces = 0) => pieces + 1),
    ];
    expect(await Promise.all(updates.map(ended))).toEqual([
      ["ERR_TIMEOUT", 5],
      ["ERR_TIMEOUT", 1],
      ["enough", 2],
      [2, 5],
    ]);
  });
});

test("an update can give a value a time to live, also one that it does not change", async () => {
  const cluster = new VirtualCluster({ seed: 10 });
  await cluster.run(async () => {
    const [a] = await cluster.form(["a", "b"], { preset: "local" });
    const map = a.map<number>("sessions", ALL);
    await map.update("ann", () => 1);
    await map.update("ann", () => 1, { ttlMs: 2000 });
    await cluster.sleep("1s");
    expect(map.get("ann")).toBe(1);
    await cluster.sleep("3s");
    expect(map.has("ann")).toBe(false);
  });
});

test("long keys with any characters have an owner", async () => {
  const cluster = new VirtualCluster({ seed: 11 });
  await cluster.run(async () => {
    const [a] = await cluster.form(["a", "b", "c"], { preset: "local" });
    for (let i = 10; i < 20; i++) {
      expect(await a.map<number>("likes", ALL).add(`${i}${"🍵".repeat(50)}`)).toBe(1);
    }
  });
});

test("with a ring of tagged owners, no addition is lost when a member gets the tag", async () => {
  const cluster = new VirtualCluster({ seed: 12, network: { latencyMs: [1, 10] } });
  await cluster.run(async () => {
    const tags = { role: "shop" };
    const nodes = await cluster.form(["a", "b"], { preset: "local" });
    const [a, b] = nodes;
    await a.setTags(tags);
    for (const node of nodes) await node.ring("hearsay.maps", { ...ALL, tags }).ready();
    await a.map<number>("tickets").add("warm");
    await b.map("tickets").ready();
    const tickets = new Set<string>();
    const draw = async (node: HearsayNode): Promise<void> => {
      for (let i = 0; i < 100; i++) {
        if (node === b && i === 5) void b.setTags(tags);
        tickets.add(`${i % 5}: ${await node.map<number>("tickets").add(`show-${i % 5}`)}`);
        await cluster.sleep(2);
      }
    };
    await Promise.all(nodes.map(draw));
    expect(tickets.size).toBe(200);
  });
});

test.for([
  ALL,
  { ...ALL, conflict: "observed-remove" },
  { policy: "majority" },
  { durable: true },
] as const)("an addition keeps the expiry of its key (%o)", async (options) => {
  const cluster = new VirtualCluster({ seed: 1 });
  await cluster.run(async () => {
    const [node] = await cluster.form(
      ["a"],
      "durable" in options ? { database: new VirtualDatabase(cluster) } : {},
    );
    const logins = node.map<number>("logins", options);
    for (const key of ["kept", "renewed", "cleared"]) await logins.add(key, 1, { ttlMs: 10_000 });
    await Promise.all([logins.add("batch", 1, { ttlMs: 10_000 }), logins.add("batch")]);
    await cluster.sleep("5s");
    await logins.add("renewed", 1, { ttlMs: 10_000 });
    expect(await logins.add("kept")).toBe(2);
    await logins.set("cleared", 1);
    await logins.add("cleared");
    await cluster.sleep("4s");
    expect(logins.size).toBe(4);
    await cluster.sleep("2s");
    expect([...logins.keys()].sort()).toEqual(["cleared", "renewed"]);
    expect(await logins.add("kept")).toBe(1);
    await cluster.sleep("15s");
    expect([...logins.keys()].sort()).toEqual(["cleared", "kept"]);
  });
});

test("a durable key expires on time although additions follow each other without a pause", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  await cluster.run(async () => {
    const [node] = await cluster.form(["a"], { database: new VirtualDatabase(cluster) });
    const logins = node.map<number>("logins", { durable: true });
    await logins.add("ann", 1, { ttlMs: 1000 });
    const startMs = cluster.now();
    while (cluster.now() - startMs < 2000 && (await logins.add("ann")) > 1);
    expect(Math.abs(cluster.now() - startMs - 1000)).toBeLessThan(50);
  });
});
