/**
 * Promise: maps are handed over between nodes of the previous version and today's, in both directions, and old relays hide no unconfirmed write. All run in today's simulator.
 */
import { VirtualCluster } from "hearsay/sim";
import type { MakeNode } from "hearsay/sim";
import { describe, expect, test } from "vitest";
import { previousNodes } from "./simulated.mjs";

const KEYS = 1000;
const makeOld = await previousNodes();
const makeNode: MakeNode = (options, ports) => {
  return options.name?.startsWith("old") === true ? makeOld(options, ports) : undefined;
};
/** Changes are not broadcast, and a copy takes several messages. */
const maps = { antiEntropy: { newsFanout: 0, intervalMs: 3_600_000, maxWordsRows: 128 } };

describe.each([
  ["old", "new"],
  ["new", "old"],
])("%s nodes close, and a %s node stays", (closing, staying) => {
  test.each([
    { count: 1, starting: "neither" },
    { count: 5, starting: "neither" },
    { count: 1, starting: "staying" },
    { count: 5, starting: "staying" },
    { count: 1, starting: "closing" },
  ])("$count at once; still copying: $starting", async ({ count, starting }) => {
    const cluster = new VirtualCluster({ seed: 1, makeNode, network: { latencyMs: [5, 20] } });
    await cluster.run(async () => {
      const names = Array.from({ length: count }, (_, i) => `${closing}-${i}`);
      const [keeper, ...others] = await cluster.form([staying, ...names], { maps });
      const troubles: string[] = [];
      for (const node of others) node.on("trouble", ({ error }) => troubles.push(error.message));
      const first = starting === "closing" ? [keeper] : others;
      const ready = starting === "neither" ? [keeper, ...others] : first;
      await Promise.all(ready.map((node) => node.map("m").ready()));
      for (let i = 0; i < KEYS; i++) await first[0]?.map("m").set(`key ${i}`, i);
      keeper.map("m");
      for (const node of others) await node.map("m").set(node.name, 1);
      await Promise.all(others.map((node) => node.close()));
      expect([keeper.map("m").size, troubles]).toEqual([KEYS + count, []]);
    });
  });
});

test("a write for all replicas names the paused ones behind old relays", async () => {
  const cluster = new VirtualCluster({ seed: 1, makeNode });
  await cluster.run(async () => {
    const nodes = await cluster.form(["new", ...Array.from({ length: 16 }, (_, i) => `old-${i}`)]);
    await Promise.all(nodes.map((node) => node.map("m").ready()));
    const unconfirmed = ["old-1", "old-2", "old-3", "old-4"];
    for (const name of unconfirmed) cluster.pause(name);
    expect(await nodes[0].map("m").set("k", 1, { copies: "all" })).toEqual({
      copies: 12,
      unconfirmed,
    });
  });
});
