import { expect, test } from "vitest";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";
import type { Ring } from "../../rings/api/ring.ts";

/** Asks for a key without `ttlMs` and for two keys with it. A new key lets the ring forget others. */
async function ask(ring: Ring, newKey: string): Promise<boolean[]> {
  await ring.once(newKey);
  return Promise.all([
    ring.once("default"),
    ring.once("five minutes", { ttlMs: 300_000 }),
    ring.once("like the mark", { ttlMs: 300_001 }),
  ]);
}

test("without ttlMs, one instance remembers a key for three days", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  const [node] = await cluster.form(["a"]);
  const ring = node.ring("cron", { policy: "all" });
  const after = async (hours: number): Promise<boolean[]> => {
    await cluster.sleep(hours * 3_600_000);
    return cluster.run(() => ask(ring, `after ${hours}`));
  };
  expect(await after(0)).toEqual([true, true, true]);
  expect(await after(71)).toEqual([false, true, true]);
  expect(await after(2)).toEqual([true, true, true]);
});

test("without ttlMs, a key outlasts 15 minutes and the replacement of both instances", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  const open = async (name: string): Promise<Ring> =>
    (await cluster.launch({ name, discovery: "auto" })).ring("cron");
  await cluster.run(
    async () => {
      const [, second] = [await open("a"), await open("b")];
      expect(await ask(second, "first")).toEqual([true, true, true]);
      await cluster.sleep("16m");
      expect(await ask(second, "second")).toEqual([false, true, true]);
      const third = await open("c");
      await cluster.sleep("5s");
      for (const name of "ab") await cluster.node(name).close();
      await cluster.sleep("16m");
      expect(await ask(third, "third")).toEqual([false, true, true]);
    },
    { within: "1h" },
  );
});

test.for([1, 2])(
  "a reused key expires although it is the only key of %i instances",
  async (size) => {
    const cluster = new VirtualCluster({ seed: 1 });
    const nodes = await cluster.form(["a", "b"].slice(0, size));
    const rings = nodes.map((node) => node.ring("cron"));
    const winners = async (afterMs: number): Promise<number> => {
      await cluster.sleep(afterMs);
      const calls = () => Promise.all(rings.map((ring) => ring.once("clean", { ttlMs: 10_000 })));
      return (await cluster.run(calls)).filter(Boolean).length;
    };
    expect(await winners(10_000)).toBe(1);
    expect(await winners(25_000)).toBe(0);
    expect(await winners(20_000)).toBe(1);
    expect(await winners(45_000)).toBe(1);
  },
);
