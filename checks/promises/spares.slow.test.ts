/** Promise: a rollout from the previous version keeps the maps that no new instance has opened. */
import { VirtualCluster } from "hearsay/sim";
import type { MakeNode } from "hearsay/sim";
import { expect, test } from "vitest";
import { previousNodes } from "./simulated.mjs";

const makeOld = await previousNodes();
const makeNode: MakeNode = (options, ports) => {
  return options.name?.startsWith("old") === true ? makeOld(options, ports) : undefined;
};

test.each([0, 1000, 20_000])("a rollout keeps unopened maps, with pauses of %d ms", async (ms) => {
  const cluster = new VirtualCluster({ seed: 1, makeNode, network: { latencyMs: [1, 5] } });
  await cluster.run(async () => {
    const options = { discovery: "auto" } as const;
    const old = await cluster.form(["old-0", "old-1", "old-2"], options);
    for (const node of old) {
      await node.map(node.name).ready();
      await node.map(node.name).set("k", node.name);
    }
    for (const [i, node] of old.entries()) {
      const next = cluster.createNode({ name: `new-${i}`, ...options });
      await next.start();
      await next.ready();
      await cluster.sleep(ms);
      await node.close();
    }
    const maps = old.map(({ name }) => cluster.node("new-0").map(name));
    await Promise.all(maps.map((map) => map.ready()));
    expect(maps.map((map) => map.get("k"))).toEqual(old.map(({ name }) => name));
  });
});
