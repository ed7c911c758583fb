import { expect, test } from "vitest";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

/** Three replicas of a map in memory, with the default options. */
async function start() {
  const cluster = new VirtualCluster({ seed: 1 });
  await cluster.form(["a", "b", "c"], {}, (node) => void node.map("m", { policy: "all" }));
  const mapOf = (name: string) => cluster.node(name).map<number>("m", { policy: "all" });
  await cluster.run(() => Promise.all([..."abc"].map((name) => mapOf(name).ready())));
  return { cluster, mapOf };
}

test("after a partition, the later write wins and deleted keys stay deleted", async () => {
  const { cluster, mapOf } = await start();
  const [a, b] = [mapOf("a"), mapOf("b")];
  await cluster.run(async () => {
    await a.set("deleted", 1, { copies: 2 });
    cluster.partition(["a"], ["b", "c"]);
    await Promise.all([a.set("x", 1), b.set("y", 1), a.delete("deleted")]);
    await cluster.sleep("30s");
    await Promise.all([b.set("x", 2), a.set("y", 2)]);
    expect([a.get("x"), b.get("y"), b.get("deleted")]).toEqual([1, 1, 1]);
    cluster.repair();
    await cluster.sleep("40s");
  });
  for (const name of "abc") expect(Object.fromEntries(mapOf(name))).toEqual({ x: 2, y: 2 });
});

test("a write with a copy survives an immediate crash of its writer", async () => {
  const { cluster, mapOf } = await start();
  await cluster.run(async () => {
    cluster.partition(["a"], ["b", "c"]);
    const crash = mapOf("a")
      .set("k", 1, { copies: 1 })
      .then(() => cluster.kill("a"));
    await cluster.sleep("1s");
    cluster.repair();
    await crash;
    await cluster.sleep("20s");
  });
  expect([mapOf("b").get("k"), mapOf("c").get("k")]).toEqual([1, 1]);
});

test("a silent leader is replaced, and its calls reject as unanswered", async () => {
  const { cluster, mapOf } = await start();
  await cluster.run(async () => {
    for (const name of "abc") await mapOf(name).add("n");
    await cluster.sleep("1s");
    const map = mapOf("b");
    cluster.pause("a"); // the leader
    const pausedAt = cluster.now();
    await expect(map.add("n")).rejects.toMatchObject({ code: "ERR_UNANSWERED", mayHaveRun: true });
    expect(await map.add("n")).toBe(4);
    expect(cluster.now() - pausedAt).toBeLessThan(8000);
  });
});

test("a crash of the leader loses no update that is older than 0.1 s", async () => {
  const { cluster, mapOf } = await start();
  await cluster.run(async () => {
    for (const name of "abc") await mapOf(name).add("n");
    await cluster.sleep("1s");
    for (let i = 0; i < 55; i++) {
      await mapOf("a").add("n");
      await cluster.sleep(10);
    }
    await cluster.kill("a"); // the leader
    await cluster.sleep("10s");
    expect(await mapOf("b").latest("n")).toBeGreaterThanOrEqual(3 + 55 - 10);
  });
});
