/** A node returns after the others have forgotten their tombstones. */
import { expect, test } from "vitest";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

async function start(cluster: VirtualCluster, name: string) {
  const node = cluster.createGossip({ name, seeds: ["a", "b"], maps: { forgetAfterMs: 20_000 } });
  node.on("trouble", () => {});
  await node.start();
  return node;
}

/** Returns three nodes that had the key "old" before a partition separated the third. */
async function separated(cluster: VirtualCluster) {
  const nodes = await Promise.all([
    start(cluster, "a"),
    start(cluster, "b"),
    start(cluster, "away"),
  ]);
  await Promise.all(nodes.map((node) => node.map("m").ready()));
  await nodes[2].map("m").set("old", 1);
  await cluster.sleep("5s");
  cluster.partition(["a", "b"], ["away"]);
  await nodes[2].map("m").set("only copy", 1, { copies: 0 });
  return nodes;
}

test.each(["clear", "destroy"] as const)(
  "a returning node revives no key of a map that the others removed after %s()",
  async (method) => {
    const cluster = new VirtualCluster({ seed: 1 });
    await cluster.run(async () => {
      const [a, b, away] = await separated(cluster);
      await a.map("m")[method]();
      await Promise.all([a.map("m").close(), b.map("m").close()]);
      await cluster.sleep("2m");
      cluster.repair();
      await cluster.sleep("2m");
      for (const node of [a, b, away]) {
        await node.map("m").ready();
        expect([...node.map("m").keys()]).toEqual(["only copy"]);
      }
    });
  },
);

test("a returning node keeps its old keys if the other replicas have crashed", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  await cluster.run(async () => {
    const [, , away] = await separated(cluster);
    await Promise.all([cluster.kill("a"), cluster.kill("b")]);
    await cluster.sleep("1m");
    const restarted = await start(cluster, "a");
    cluster.repair();
    await cluster.sleep("2m");
    for (const node of [restarted, away])
      expect([...node.map("m").keys()].sort()).toEqual(["old", "only copy"]);
  });
});

test("a key that returns because its writer was forgotten is reported", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  const maps = { forgetAfterMs: 20_000, limits: { maxReplicas: 4 }, snapshots: "data" };
  const options = { seeds: ["a"], maps };
  const reports: string[] = [];
  async function launch(name: string) {
    const node = await cluster.launch({ name, ...options });
    node.on("trouble", ({ error }) => void reports.push(`${name} ${error.code}`));
    await node.map("m").ready();
    return node;
  }
  await cluster.run(async () => {
    const [a, away] = [await launch("a"), await launch("away")];
    await away.map("m").set("old", 1, { copies: 1 });
    await away.close();
    await a.map("m").delete("old");
    for (let version = 0; version < 5; version++) {
      const node = await launch(`process ${version}`);
      await node.map("m").set("version", version);
      await node.close();
    }
    await cluster.sleep("1m");
    expect(reports).toEqual([]);
    await launch("away");
    await cluster.sleep("10s");
    expect(a.map("m").get("old")).toBe(1);
    expect(reports.toSorted()).toEqual(["a ERR_SEPARATED", "away ERR_SEPARATED"]);
  });
});
