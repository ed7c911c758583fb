/** A node whose peers are late again and again spares the relays, and still finds a way round a broken link. */
import { expect, test } from "vitest";
import { between } from "../../../../../simulator/src/network/place.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

test.each([
  { calm: "0s", leastMs: 3000, mostMs: 6000 },
  { calm: "30s", leastMs: 1000, mostMs: 2100 },
])("a link that breaks $calm after many late answers", async ({ calm, leastMs, mostMs }) => {
  const cluster = new VirtualCluster({ seed: 1, network: { latencyMs: [1, 3] } });
  await cluster.run(async () => {
    const [a] = await cluster.form(["a", "b", "c", "d"], {}, (node) => {
      node.handle("echo", (value) => value);
    });
    const timeOf = async (member: string) => {
      const began = cluster.now();
      expect(await a.requestTo(member, "echo", began)).toBe(began);
      return cluster.now() - began;
    };
    await Promise.all([timeOf("b"), timeOf("d")]);
    for (let i = 0; i < 4; i++) {
      await cluster.sleep("1s");
      cluster.pause("d", "2.5s");
      await timeOf("d");
    }
    await cluster.sleep(calm);
    cluster.links.cut(between(["a"], ["b"]));
    const ms = await timeOf("b");
    expect(ms).toBeGreaterThanOrEqual(leastMs);
    expect(ms).toBeLessThan(mostMs);
  });
});
