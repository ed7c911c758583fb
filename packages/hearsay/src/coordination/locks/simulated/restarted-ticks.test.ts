import { expect, test } from "vitest";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

test.for([
  { policy: "majority", hasDisks: true, end: "kill", repeats: false },
  { policy: "majority", hasDisks: true, end: "close", repeats: false },
  { policy: "majority", hasDisks: false, end: "close", repeats: true },
  { policy: "all", hasDisks: true, end: "close", repeats: true },
  { policy: "all", hasDisks: false, end: "close", repeats: true },
] as const)(
  "only a quorum with disks keeps ticks across a full restart: %o",
  async ({ policy, hasDisks, end, repeats }) => {
    const cluster = new VirtualCluster({ seed: 1 });
    const options = hasDisks ? { maps: { snapshots: "data" } } : {};
    const nodes = await cluster.form(["a", "b", "c"], options, (node) => {
      node.ring("cron", { policy });
    });
    const once = (key: string) => cluster.node("a").ring("cron").once(key);
    await cluster.run(async () => {
      expect(await once("old")).toBe(true);
      await Promise.all(nodes.map((node) => (end === "kill" ? cluster.kill(node) : node.close())));
      await Promise.all(nodes.map((node) => cluster.restart(node)));
      await cluster.sleep("10s");
      expect([await once("old"), await once("new")]).toEqual([repeats, true]);
    });
  },
);
