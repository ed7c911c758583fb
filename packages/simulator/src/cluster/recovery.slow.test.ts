/**
 * How quickly member lists recover from a mass loss and from a partition, and that the means for it
 * harm no healthy member. Hops take 5 to 15 ms.
 * @see docs/protocols/lifeguard.md#sweeps
 */
import { describe, expect, test } from "vitest";
import { seeds, sized } from "../../../../scripts/gate.mjs";
import type { MembershipEvent } from "../../../hearsay/src/gossip/swim/index.ts";
import type { NetworkOptions } from "../network/network-options.ts";
import { Cluster } from "./cluster.ts";

function clusterOf(size: number, seed: number, network: NetworkOptions = {}) {
  const names = Array.from({ length: size }, (_, i) => `n${i}`);
  const cluster = new Cluster({
    seed,
    wire: "objects",
    network: { latencyMs: [5, 15], ...network },
  });
  cluster.form(names);
  expect(cluster.runUntilAgreed(120_000)).toBe(true);
  cluster.world.run(10_000);
  return { cluster, world: cluster.world, names };
}

/** The names that a node lists as running. */
function listedBy(cluster: Cluster, node: string): string[] {
  const members = cluster.members(node);
  return members.filter(({ state }) => state === "alive" || state === "suspect").map((m) => m.name);
}

test.each([
  { size: 30, left: 3, seconds: 40, runs: sized(3, 8) },
  { size: 200, left: 50, seconds: 60, runs: 1 },
  { size: 200, left: 20, seconds: 60, runs: 1 },
  { size: 200, left: 3, seconds: 60, runs: sized(1, 2) },
  { size: 200, left: 1, seconds: 130, runs: 1 },
])("a mass loss: $left of $size members notice it in $seconds s", ({ size, left, ...rest }) => {
  for (let seed = 1; seed <= rest.runs; seed++) {
    const { cluster, world, names } = clusterOf(size, seed);
    const [survivors, lost] = [names.slice(-left), names.slice(0, -left)];
    // The partition keeps the addresses silent.
    world.partition([survivors, lost]);
    for (const name of lost) world.crash(name);
    world.run(1000 * rest.seconds);
    for (const name of survivors) expect(listedBy(cluster, name)).toEqual(survivors.toSorted());
  }
});

test.each([
  { size: 2, left: 1, seconds: 20 },
  { size: 30, left: 3, seconds: 60 },
])("$left of $size members notice the loss although they stall every 3 s", (run) => {
  const { cluster, world, names } = clusterOf(run.size, 1);
  const [survivors, lost] = [names.slice(-run.left), names.slice(0, -run.left)];
  for (const name of survivors) world.stall(name, 600, 3000);
  world.partition([survivors, lost]);
  for (const name of lost) world.crash(name);
  world.run(1000 * run.seconds);
  for (const name of survivors) expect(listedBy(cluster, name)).toEqual(survivors.toSorted());
});

test.each(seeds(1, 10))("99 members heal within 8 s after a partition, with seed %i", (seed) => {
  const { cluster, world, names } = clusterOf(99, seed);
  world.partition([names.slice(0, 33), names.slice(33)]);
  world.run(90_000);
  world.repair();
  expect(cluster.runUntilAgreed(8000)).toBe(true);
});

describe("no healthy node declares a healthy node dead", () => {
  type Scene = ReturnType<typeof clusterOf>;
  const cutOff = (count: number, ms: number) => (scene: Scene) => {
    scene.world.partition([scene.names.slice(0, count), scene.names.slice(count)]);
    scene.world.run(ms);
    scene.world.repair();
  };
  const cutOneWay = (scene: Scene) => {
    for (const name of scene.names.slice(2)) scene.world.cut(name, "n0");
  };
  const stall = ({ world }: Scene) => world.stall("n0", 3000, 4000);

  test.each([
    ["beside a slow node", 1, ({ world }: Scene) => world.slow("n0", 120), {}],
    ["beside a node that is paused again and again", 1, stall, {}],
    ["beside a node that receives from only one member", 1, cutOneWay, {}],
    ["when an isolated node returns during its sweep", 1, cutOff(1, 15_000), {}],
    ["when an isolated node returns that suspects all members", 1, cutOff(1, 75_000), {}],
    ["when an isolated node returns that has declared all dead", 1, cutOff(1, 120_000), {}],
    ["when a pair returns that has swept", 2, cutOff(2, 22_000), {}],
    ["at a loss of 20%", 0, () => {}, { loss: 0.2 }],
  ])("%s", (_, impaired, impair, network) => {
    for (let seed = 1; seed <= 2; seed++) {
      const scene = clusterOf(30, seed, network);
      const healthy = new Set(scene.names.slice(impaired));
      const since = scene.world.events.length;
      impair(scene);
      scene.world.run(120_000);
      const deaths = scene.world.events.slice(since).filter(({ node, event }) => {
        const { type, member } = event as MembershipEvent;
        return type === "fail" && healthy.has(node) && healthy.has(member.name);
      });
      expect(deaths).toEqual([]);
    }
  });
});
