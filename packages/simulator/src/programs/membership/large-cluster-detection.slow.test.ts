/**
 * The detection times that the manual promises for larger clusters.
 * @see docs/guides/members.md
 */
import { expect, test } from "vitest";
import { sized } from "../../../../../scripts/gate.mjs";
import { VirtualCluster } from "../virtual-cluster.ts";

/** Forms a cluster of `size` members, and isolates one of them for 12 s. */
async function isolateOne(cluster: VirtualCluster, size: number) {
  const names = Array.from({ length: size - 1 }, (_, i) => `n${i + 1}`);
  const others = (await cluster.form(["lone", ...names])).slice(1);
  await cluster.sleep("5s");
  cluster.partition(["lone"], names);
  await cluster.sleep("12s");
  return others;
}

test("a large cluster detects a silent member in about 11 s", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  const others = await cluster.run(() => isolateOne(cluster, sized(12, 100)));
  expect(new Set(others.map((node) => node.member("lone")?.state))).toEqual(new Set(["dead"]));
});

test("an isolated member of a dozen declares the others dead within 3 minutes", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  await cluster.run(async () => {
    // The isolated node cannot notice these crashes, and the simulation becomes cheaper.
    for (const node of await isolateOne(cluster, 12)) await cluster.kill(node);
    await cluster.sleep("168s");
  });
  const members = cluster.node("lone").members();
  expect(members.filter(({ state }) => state !== "dead")).toMatchObject([{ name: "lone" }]);
});
