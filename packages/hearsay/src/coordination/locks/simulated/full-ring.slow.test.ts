import { expect, test } from "vitest";
import { MAX_TICKS } from "../../agreement/protocol/index.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

const BATCH = 1000;
const TTL = { ttlMs: 20_000 };
const FULL = { code: "ERR_QUEUE_FULL", message: expect.stringContaining("no room") };

test("a full ring refuses new ticks until old ticks expire, also across elections", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  const open = async (name: string) =>
    (await cluster.launch({ name, discovery: "auto" })).ring("hooks", { policy: "majority" });
  await cluster.run(async () => {
    const first = await open("a");
    for (let from = 0; from < MAX_TICKS; from += BATCH) {
      const calls = Array.from({ length: BATCH }, (_, i) => first.once(`${from + i}`, TTL));
      expect((await Promise.all(calls)).every(Boolean)).toBe(true);
    }
    await expect(first.once("new", TTL)).rejects.toMatchObject(FULL);
    expect(await cluster.node("a").lock("x", () => "held", { ring: "hooks" })).toBe("held");

    const second = await open("b");
    await cluster.sleep("50s");
    await expect(second.once("new", TTL)).rejects.toMatchObject(FULL);
    await cluster.node("a").close();
    await expect(second.once("new", TTL)).rejects.toMatchObject(FULL);
    expect(await second.once("0", TTL)).toBe(false);
    await cluster.sleep("31s");
    expect(await second.once("new", TTL)).toBe(true);
  });
});

test("a full ring forgets its oldest keys without ttlMs, but none within 15 minutes", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  const node = await cluster.launch({ name: "a", discovery: "auto" });
  const ring = node.ring("hooks", { policy: "all" });
  await cluster.run(
    async () => {
      for (let from = 0; from < MAX_TICKS; from += BATCH)
        await Promise.all(Array.from({ length: BATCH }, (_, i) => ring.once(`${from + i}`)));
      await cluster.sleep("14m");
      await expect(ring.once("new")).rejects.toMatchObject(FULL);
      await cluster.sleep("2m");
      const results = [];
      for (const key of ["0", "new", "1", "0", "new"]) results.push(await ring.once(key));
      expect(results).toEqual([false, true, false, true, false]);
    },
    { within: "1h" },
  );
});
