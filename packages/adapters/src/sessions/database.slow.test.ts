/** Sessions on nodes with the option `database`. */
import type { NodeOptions } from "hearsay";
import { VirtualCluster, VirtualDatabase } from "hearsay/sim";
import { expect, test } from "vitest";
import { seeds } from "../../../../scripts/gate.mjs";
import { virtualProgram } from "../test/cluster.ts";
import { SESSION_OPTIONS, Sessions } from "./sessions.ts";
import type { SessionOptions } from "./sessions.ts";

class Site {
  readonly cluster: VirtualCluster;
  readonly database: VirtualDatabase;
  /** The instances that are ready and have not begun to shut down. */
  readonly serving = new Map<string, Sessions>();

  constructor(seed: number) {
    this.cluster = new VirtualCluster({ seed, network: { latencyMs: [0.2, 2] } });
    this.database = new VirtualDatabase(this.cluster);
  }

  async start(name: string, more: Partial<NodeOptions>, options?: SessionOptions) {
    const store = await new Promise<Sessions>((resolve) => {
      void this.cluster.launch({ name, ...more }, (node, platform) => {
        node.on("trouble", () => {});
        resolve(new Sessions(virtualProgram(node, platform), SESSION_OPTIONS.resolve(options)));
      });
    });
    await store.ready();
    this.serving.set(name, store);
    return store;
  }

  async killAll(): Promise<void> {
    await Promise.all([...this.serving.keys()].map((name) => this.cluster.kill(name)));
    this.serving.clear();
  }

  any(): Sessions {
    const all = [...this.serving.values()];
    return all[Math.floor(this.cluster.random() * all.length)]!;
  }
}

test("logins and logouts survive a crash of all instances", async () => {
  const site = new Site(1);
  const { database } = site;
  await site.cluster.run(async () => {
    const [a, b] = [await site.start("a", { database }), await site.start("b", { database })];
    await a.set("ann", { user: "ann" });
    expect(await b.get("ann")).toEqual({ user: "ann" });
    await b.set("bob", { user: "bob" });
    await a.destroy("bob");
    await site.killAll();
    const c = await site.start("c", { database });
    expect([await c.get("ann"), await c.get("bob")]).toEqual([{ user: "ann" }, null]);
    expect(await c.all()).toEqual([{ user: "ann" }]);
  });
});

test("a logout holds on both sides of a partition, and a slow request does not undo it", async () => {
  const site = new Site(1);
  const { cluster, database } = site;
  await cluster.run(async () => {
    const [a, b] = [await site.start("a", { database }), await site.start("b", { database })];
    await a.set("ann", { user: "ann" });
    await cluster.sleep("1s");
    cluster.partition(["a"], ["b"]);
    await b.destroy("ann");
    expect(await a.get("ann")).toBeNull();
    await a.set("ann", Object.assign(Object.create({}) as object, { user: "ann" }));
    expect(await b.get("ann")).toBeNull();
  });
});

test("calls fail while the database is down, and resume afterwards", async () => {
  const site = new Site(1);
  const { database } = site;
  await site.cluster.run(async () => {
    const a = await site.start("a", { database });
    await a.set("ann", { user: "ann" });
    database.isDown = true;
    await expect(a.destroy("ann")).rejects.toThrow("cannot confirm the session");
    await expect(a.get("ann")).rejects.toThrow("cannot confirm the session");
    database.mend();
    expect(await a.get("ann")).toEqual({ user: "ann" });
  });
});

test("an explicit policy keeps the sessions in memory", async () => {
  const site = new Site(1);
  const { database } = site;
  await site.cluster.run(async () => {
    const a = await site.start("a", { database }, { policy: "all" });
    await a.set("ann", { user: "ann" });
    expect(await a.get("ann")).toEqual({ user: "ann" });
    expect(database.calls["rows.write"]).toBe(0);
  });
});

const ROLLOUTS = seeds(1, 5).flatMap((seed) => [1, 2, 3].map((size) => ({ seed, size })));

test.each(ROLLOUTS)(
  "a rolling deployment of $size instances makes the sessions durable, and no request fails (seed $seed)",
  async ({ seed, size }) => {
    const site = new Site(seed);
    const { cluster, database } = site;
    const users = new Map<string, boolean>();
    const wrong: string[] = [];
    const check = async (id: string): Promise<void> => {
      const isKnown = (await site.any().get(id)) !== null;
      if (isKnown !== users.get(id)) wrong.push(`${id} is ${isKnown ? "back" : "lost"}`);
    };
    let count = 0;
    const visit = async (): Promise<void> => {
      const id = `user ${++count}`;
      await site.any().set(id, { id });
      users.set(id, true);
      await check(id);
      const earlier = `user ${Math.ceil(cluster.random() * count)}`;
      if (count % 2 === 1 || !users.delete(earlier)) return;
      await site.any().destroy(earlier);
      users.set(earlier, false);
      await check(earlier);
    };
    /** Users come and go during a step, and for two seconds afterwards. */
    const serveDuring = async (step: Promise<unknown>): Promise<void> => {
      const done = step.then(() => cluster.sleep("2s")).then(() => true);
      do await visit().catch((error: unknown) => wrong.push(String(error)));
      while (!(await Promise.race([done, cluster.sleep(100)])));
    };
    await cluster.run(async () => {
      const places = Array.from({ length: size }, (_, i) => i);
      await Promise.all(places.map((i) => site.start(`old-${i}`, { discovery: "auto" })));
      await serveDuring(Promise.resolve());
      for (const i of places) {
        await serveDuring(site.start(`new-${i}`, { discovery: "auto", database }));
        site.serving.delete(`old-${i}`);
        await serveDuring(cluster.node(`old-${i}`).close());
      }
      await site.killAll();
      await site.start("last", { database });
      for (const id of users.keys()) await check(id);
    });
    expect(wrong).toEqual([]);
    expect(new Set(users.values())).toEqual(new Set([true, false]));
  },
);
