/** When a node with `holdAll` gives up a replica. */
import { expect, test } from "vitest";
import { VirtualCluster } from "../../../../../simulator/src/index.ts";
import { HearsayNode } from "../../../node/node.ts";
import { resolveNodeOptions } from "../../../node/options/resolve-options.ts";

test("a held map gives way to a new one when only spares remain besides it", async () => {
  const cluster = new VirtualCluster({
    makeNode: (given, ports) =>
      new HearsayNode(resolveNodeOptions(given), { ...ports, heapBytes: () => 4 << 20 }),
  });
  const keeper = await cluster.launch({ name: "keeper", maps: { holdAll: true } });
  const { limit = 0 } = keeper.stats().capacities?.find(({ kind }) => kind === "maps") ?? {};
  for (let i = 2; i < limit; i++) keeper.map(`own ${i}`);
  const a = await cluster.launch({ name: "a", seeds: ["keeper"] });
  const held = () => keeper.maps().flatMap(({ name }) => (name.startsWith("own") ? [] : name));
  await cluster.run(async () => {
    for (const name of ["busy", "idle"]) await a.map(name).set("k", 1, { copies: 1 });
    await cluster.sleep("3s");
    await a.map("idle").close();
    await a.map("new").set("k", 1);
  });
  await cluster.sleep("15s");
  expect(held().toSorted()).toEqual(["busy", "new"]);
  expect(keeper.map("new").get("k")).toBe(1);
});

const namesAt = (node: HearsayNode): string[] =>
  node
    .maps()
    .map(({ name }) => name)
    .toSorted();

test("held maps are removed with their snapshots only when they are empty and open in no program", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  const maps = { forgetAfterMs: 8000, holdAll: true, snapshots: "data" };
  const one = await cluster.launch({ name: "one", maps });
  const two = await cluster.launch({ name: "two", seeds: ["one"], maps });
  const app = await cluster.launch({ name: "app", seeds: ["one"], maps: { forgetAfterMs: 8000 } });
  await cluster.run(async () => {
    two.map("own");
    app.map("open");
    await app.counter("hits").add(1, { copies: 2 });
    for (const name of ["emptied", "full"]) await app.map(name).set("k", 1, { copies: 2 });
    await app.map("emptied").clear();
    for (const value of [app.counter("hits"), app.map("emptied"), app.map("full")])
      await value.close();
    const kept = ["full", "hits", "open", "own"];
    await cluster.sleep("7s");
    expect(namesAt(one)).toEqual(["emptied", ...kept]);
    const reopened: string[] = [];
    for (const node of [one, two]) node.on("mapReady", ({ map }) => reopened.push(map));
    await cluster.sleep("8s");
    expect([namesAt(one), namesAt(two), reopened]).toEqual([kept, kept, []]);
    await cluster.sleep("10s");
    expect(await one.hasMap("emptied")).toBe(false);
    await app.map("emptied").set("k", 2, { copies: 2 });
  });
});

test("a newer idle replica does not bring a removed map back, but a program does", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  const maps = { forgetAfterMs: 8000, holdAll: true };
  const one = await cluster.launch({ name: "one", maps: { ...maps, closeUnused: true } });
  one.map("m");
  await cluster.sleep("6s");
  const two = await cluster.launch({ name: "two", seeds: ["one"], maps });
  await cluster.sleep("6s");
  expect([namesAt(one), namesAt(two)]).toEqual([[], ["m"]]);
  two.map("m");
  await cluster.sleep("2s");
  expect(namesAt(one)).toEqual(["m"]);
});

test("closeUnused spares maps that are asked for, written, watched or have a policy", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  const node = await cluster.launch({
    name: "a",
    maps: { forgetAfterMs: 4000, closeUnused: true },
  });
  await cluster.run(async () => {
    const written = node.map("written");
    await written.ready();
    node.map("unused");
    node.map("watched").watch(() => {});
    node.map("policy", { policy: "majority" });
    node.map("policy all", { policy: "all" });
    for (let i = 0; i < 2; i++) {
      node.map("asked");
      await written.set("k", i);
      await written.delete("k");
      await cluster.sleep("3500ms");
    }
  });
  expect(namesAt(node)).toEqual(["asked", "policy", "policy all", "watched", "written"]);
});
