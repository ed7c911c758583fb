/** Uses that worked with 0.4.1, and that 0.5 broke. The type check compiles this file. */
import { promisify } from "node:util";
import { createExpressStore } from "../../packages/adapters/src/entry/express-rate-limit.ts";
import { createExpressSessionStore } from "../../packages/adapters/src/entry/express-session.ts";
import { RumorMongering } from "hearsay/broadcast";
import { Crowd, VirtualCluster, VirtualDatabase } from "hearsay/sim";
import { expect, expectTypeOf, test } from "vitest";

test("a loop over node.maps() survives durable sessions, and reports that it misses some", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  await cluster.run(async () => {
    const [node] = await cluster.form(["a"], { database: new VirtualDatabase(cluster) });
    const troubles: string[] = [];
    node.on("trouble", ({ error }) => troubles.push(error.message));
    const store = createExpressSessionStore(node);
    await promisify(store.set.bind(store))("id", { cookie: {} } as never);
    await node.map("flags").set("dark", true);
    await cluster.sleep("12s");
    const dump = () => node.maps().map(({ name }) => [name, Array.from(node.map(name))]);
    expect(dump()).toEqual([
      ["hearsay.sessions sessions", []],
      ["flags", [["dark", true]]],
    ]);
    dump();
    await cluster.sleep(1);
    expect(troubles).toEqual([expect.stringContaining("use all() or clear()")]);
  });
});

test.each(["a", "abc"])("stepping the clocks of %s ends a rate limit's window", async (names) => {
  const cluster = new VirtualCluster({ seed: 1 });
  await cluster.run(async () => {
    const limits = (await cluster.form([...names])).map((node) => createExpressStore(node));
    for (const limit of limits) limit.init({ windowMs: 3_600_000 } as never);
    for (const time of ["2h", "2h", "2h"] as const) {
      for (const [i, limit] of limits.entries())
        expect(await limit.increment("ip")).toMatchObject({ totalHits: i + 1 });
      for (const name of names) cluster.stepClock(name, time);
      limits.reverse();
    }
  });
});

// Only compiled: the option `tenants` may refer to its own crowd.
void (() => {
  const crowd = new Crowd({
    seed: 1,
    size: 5,
    tenants: ({ name, oracle }) => [
      new RumorMongering({ name, epoch: crowd.live.length, sampler: oracle }),
    ],
  });
  expectTypeOf(crowd.tenant(crowd.add(), 0)).toEqualTypeOf<RumorMongering>();
});
