import { expect, test } from "vitest";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

test("a busy watcher hears of an expired key, also if the owner's word comes before its own timer", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  await cluster.run(async () => {
    const [a, b] = await cluster.form(["a", "b"], { state: { intervalMs: 100, eagerMs: 20 } });
    const received = { set: 0, delete: 0 };
    b.state.watch(({ type }) => void received[type]++, { member: "a" });
    cluster.slow("b", 10);
    for (let i = 0; i < 60; i++) {
      a.state.set(`lease ${i}`, 1, { ttlMs: 1000 });
      await cluster.sleep(37);
    }
    await cluster.sleep("1500ms");
    cluster.calm();
    await cluster.sleep("20s");
    expect(received.set).toBeGreaterThan(40);
    expect(received.delete).toBe(received.set);
  });
});

test("the reason is `expired` also if the deletion travels faster than the value did", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  await cluster.run(async () => {
    const [a, b] = await cluster.form(["a", "b"], { state: { intervalMs: 100, eagerMs: 20 } });
    const reasons: unknown[] = [];
    b.state.watch((change) => void (change.type === "delete" && reasons.push(change.reason)));
    cluster.links.setLatency(200);
    a.state.set("lease", 1, { ttlMs: 3000 });
    await cluster.sleep("2s");
    cluster.links.setLatency(1);
    await cluster.sleep("2s");
    expect(reasons).toEqual(["expired"]);
  });
});
