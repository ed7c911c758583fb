/**
 * The detection times that the manual promises for larger clusters.
 * @see docs/guides/members.md
 */
import { expect, test } from "vitest";
import { sized } from "../../../../../../scripts/gate.mjs";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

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

test("an isolated member of a dozen declares the others dead within 2 minutes", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  await cluster.run(async () => {
    // The isolated node cannot notice these crashes, and the simulation becomes cheaper.
    for (const node of await isolateOne(cluster, 12)) await cluster.kill(node);
    await cluster.sleep("108s");
  });
  const members = cluster.node("lone").members();
  expect(members.filter(({ state }) => state !== "dead")).toMatchObject([{ name: "lone" }]);
});

test("a job and all keys move within 40 s when 30 members drop to 3", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  await cluster.run(async () => {
    const runners = new Set<string>();
    const names = Array.from({ length: 30 }, (_, i) => `n${i}`);
    const nodes = await cluster.form(names, {}, (node) => {
      node.on("trouble", () => {});
      node.handle("cart", () => node.name);
      node.ring("mail", { policy: "all" });
      node.single("mail", ({ signal }) => {
        runners.add(node.name);
        return new Promise((resolve) => signal.addEventListener("abort", resolve));
      });
    });
    await cluster.sleep("10s");
    const survivors = names.filter((name) => !runners.has(name)).slice(-3);
    const lost = names.filter((name) => !survivors.includes(name));
    cluster.partition(survivors, lost);
    await Promise.all(lost.map((name) => cluster.kill(name)));
    await cluster.sleep("40s");
    expect(survivors.filter((name) => runners.has(name))).toHaveLength(1);
    const caller = nodes.find(({ name }) => name === survivors[0])!;
    const owners = await Promise.all(names.map((key) => caller.request("cart", key)));
    expect(new Set(owners)).toEqual(new Set(survivors));
  });
});
