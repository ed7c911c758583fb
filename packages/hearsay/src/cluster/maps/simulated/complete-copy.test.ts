import { expect, test } from "vitest";
import { VirtualCluster } from "../../../../../simulator/src/index.ts";
import type { HearsayNode } from "../../../node/node.ts";

function probe(node: HearsayNode): Promise<string> {
  const ready = node.map("flags").ready({ complete: true });
  return ready.then(
    () => "complete",
    ({ code }) => code,
  );
}

test.for([0, 1])(
  "ready({ complete: true }) resolves after a start in a partition: %i keys",
  (keys) => {
    const cluster = new VirtualCluster({ seed: 5 });
    return cluster.run(async () => {
      const [a] = await cluster.form(["a", "b"]);
      await a.map("flags").ready();
      if (keys > 0) await a.map("flags").set("dark", true);
      const c = cluster.createNode({ name: "c", seeds: ["a", "b"] });
      c.on("trouble", () => {});
      cluster.partition(["a", "b"], ["c"]);
      await c.start();
      expect(await probe(c)).toBe("ERR_SEPARATED");
      await cluster.sleep("20s");
      expect(await probe(c)).toBe("ERR_SEPARATED");
      await heal(cluster, c);
      expect([await probe(c), c.map("flags").size]).toEqual(["complete", keys]);
    });
  },
);

test("a member that lacked the map too does not complete the copy", () => {
  const cluster = new VirtualCluster({ seed: 5 });
  return cluster.run(async () => {
    const [a, b, c, d] = await cluster.form(["a", "b", "c", "d"]);
    for (const node of [a, b, c, d]) node.on("trouble", () => {});
    await Promise.all([a.map("flags").set("dark", true), b.map("flags").ready()]);
    await cluster.sleep("5s");
    cluster.partition(["a", "b"], ["c", "d"]);
    expect(await probe(c)).toBe("ERR_SEPARATED");
    await d.map("flags").ready();
    await cluster.sleep("20s");
    expect(await probe(c)).toBe("ERR_SEPARATED");
    await heal(cluster, c);
    expect([await probe(c), c.map("flags").size]).toEqual(["complete", 1]);
  });
});

async function heal(cluster: VirtualCluster, node: HearsayNode): Promise<void> {
  cluster.repair();
  await cluster.until(() => node.map("flags").view().holders.includes("a"), { within: "3m" });
  await cluster.sleep("10s");
}
