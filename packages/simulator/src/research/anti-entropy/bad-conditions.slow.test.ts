/** Keyed stores on nodes with a slow line or a wrong clock. */
import { describe, expect, test } from "vitest";
import { AntiEntropy, keyedStores } from "../../../../hearsay/src/entry/anti-entropy.ts";
import type { Strategy } from "../../../../hearsay/src/entry/anti-entropy.ts";
import { text } from "../../../../hearsay/src/entry/codec.ts";
import type { TenantContext } from "../../../../hearsay/src/entry/gossip.ts";
import { VirtualCluster } from "../../programs/virtual-cluster.ts";
import { TICKS_PER_MS } from "./entry.ts";

async function form(cluster: VirtualCluster, replicas: string[], strategy: Strategy = "ranges") {
  const make = keyedStores({ value: text, strategy });
  const tenants = (context: TenantContext) => [new AntiEntropy({ ...context, make })];
  const nodes = await cluster.form(replicas, { tenants });
  const troubles: string[] = [];
  for (const node of nodes)
    node.on("trouble", ({ error }) => troubles.push(`${node.name} ${error.code}`));
  const open = (i: number) => nodes[i]!.tenant("antiEntropy").open("s", { replicas });
  return { open, troubles };
}

describe("a new replica behind a slow line", () => {
  test.each<[Strategy, number, number, number, number]>([
    ["ranges", 128, 500, 1000, 50],
    ["merkle", 128, 500, 1000, 50],
    ["vectors", 128, 500, 1000, 50],
    ["ranges", 64, 200, 1000, 60],
    ["ranges", 128, 10, 60_000, 120],
  ])("catches up by %s at %i kbit/s: %i values of %i bytes in %i s", async (...row) => {
    const [strategy, kbits, keys, bytes, seconds] = row;
    const cluster = new VirtualCluster({ seed: 1 });
    await cluster.run(async () => {
      const { open } = await form(cluster, ["a", "b", "c"], strategy);
      const [a] = [open(0), open(1)];
      for (let i = 0; i < keys; i++) a.set(`k${i}`, "x".repeat(bytes));
      await cluster.sleep("5s");
      cluster.links.setLine("c", 1000 * kbits);
      const c = open(2);
      for (let i = 0; i < seconds && c.size < keys; i++) await cluster.sleep("1s");
      expect(c.size).toBe(keys);
    });
  });
});

describe("a wrong clock", () => {
  test.each([3_600_000, -3_600_000])(
    "a jump of %i ms is reported, and delays no write",
    async (ms) => {
      const cluster = new VirtualCluster({ seed: 1 });
      await cluster.run(async () => {
        const { open, troubles } = await form(cluster, ["a", "b"]);
        const [a, b] = [open(0), open(1)];
        await cluster.sleep("3s");
        cluster.stepClock("a", ms);
        a.set("during", "1");
        await cluster.sleep("5s");
        cluster.stepClock("a", -ms);
        a.set("after", "2");
        await cluster.sleep("5s");
        expect([b.get("during"), b.get("after"), troubles]).toEqual(["1", "2", ["a ERR_CLOCK"]]);
      });
    },
  );

  test("a node that starts with a clock ahead takes the time of the others", async () => {
    const cluster = new VirtualCluster({ seed: 1 });
    await cluster.run(async () => {
      const { open, troubles } = await form(cluster, ["a", "b", "c"]);
      const [b] = [open(1), open(2)];
      await cluster.sleep("10s");
      cluster.stepClock("a", "1h");
      const a = open(0);
      a.set("early", "1");
      await cluster.sleep("5s");
      a.set("later", "2");
      await cluster.sleep("5s");
      expect(b.get("later")).toBe("2");
      expect(troubles).toEqual(expect.arrayContaining(["a ERR_CLOCK", "b ERR_CLOCK"]));
    });
  });

  test("stamps follow a jump of all clocks", async () => {
    const cluster = new VirtualCluster({ seed: 1 });
    await cluster.run(async () => {
      const { open } = await form(cluster, ["a", "b"]);
      const [a, b] = [open(0), open(1)];
      const first = a.set("key", "1");
      for (const name of ["a", "b"]) cluster.stepClock(name, "1h");
      for (const store of [a, b]) store.set(store.origin, "2");
      await cluster.sleep("5s");
      const last = a.set("key", "3");
      await cluster.sleep("5s");
      expect((last.stamp - first.stamp) / TICKS_PER_MS).toBeGreaterThan(3_600_000);
      expect(b.get("key")).toBe("3");
    });
  });
});
