/** A node that stands still while it joins, or is joined, does not blame the other side. */
import { expect, test } from "vitest";
import { VirtualCluster } from "../../../../../simulator/src/index.ts";

test.each([
  ["the node that joins", ["b"]],
  ["the process of both nodes", ["a", "b"]],
])("a join succeeds although %s stands still beyond its time limit", async (_, paused) => {
  const cluster = new VirtualCluster({ seed: 1, network: { latencyMs: [5, 5] } });
  await cluster.run(async () => {
    const a = await cluster.launch({ name: "a", preset: "local" });
    const b = await cluster.launch({ name: "b", preset: "local" });
    const joining = b.join(a.address);
    await cluster.sleep(1);
    for (const name of paused) cluster.pause(name, 3000);
    expect((await joining).contacted).toEqual([a.address]);
  });
});
