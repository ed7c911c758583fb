/** `gossip.aggregate`, as an application uses it, in virtual time. */
import { describe, expect, test } from "vitest";
import { sized } from "../../../../../../scripts/gate.mjs";
import { Averaging } from "../../../entry/aggregation.ts";
import type { Aggregate } from "../../../entry/index.ts";
import type { GossipNode, GossipOptions } from "../../../entry/gossip.ts";
import { simulated } from "../test/gossip-maps.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

/** `zones` has a letter for the zone of each node. */
async function form(
  cluster: VirtualCluster,
  size: number,
  options: GossipOptions<[]> = {},
  zones = "",
) {
  const troubles: string[] = [];
  const nodes: GossipNode[] = [];
  for (let i = 0; i < size; i++) {
    const gossip = cluster.createGossip({
      name: `n${i}`,
      seeds: ["n0"],
      zone: zones[i],
      ...options,
    });
    gossip.on("trouble", ({ error }) => troubles.push(error.code));
    await gossip.start();
    nodes.push(gossip);
  }
  await cluster.sleep("5s");
  return { nodes: nodes as [GossipNode, GossipNode, ...GossipNode[]], troubles };
}

/** The node at each index contributes that index. */
function define(nodes: readonly GossipNode[]): Aggregate[] {
  return nodes.map((gossip, i) => gossip.aggregate("load", () => i));
}

function expectAccurate(loads: readonly Aggregate[]): void {
  for (const { mean = NaN, count = NaN, max } of loads) {
    expect(max).toBe(loads.length - 1);
    expect(Math.abs(mean / ((loads.length - 1) / 2) - 1)).toBeLessThan(0.01);
    expect(Math.abs(count / loads.length - 1)).toBeLessThan(0.05);
  }
}

describe.each(["plumtree", "push", "pull", "pushpull"] as const)("%s", (protocol) => {
  test(
    "the first result is right although only a few nodes define the aggregate",
    simulated(async (cluster) => {
      const { nodes, troubles } = await form(cluster, 20, {
        protocol,
        ...(protocol !== "plumtree" && { sampling: { viewSize: 8 } }),
      });
      const loads = define(nodes.filter((_, i) => i % 9 === 1));
      await Promise.all(loads.map((load) => load.next()));
      expectAccurate(loads);
      expect(troubles).toEqual([]);
    }),
  );
});

describe.each(["plumtree", "pushpull"] as const)("%s", (protocol) => {
  test(
    "the mean is within 1% and the count within 5%, also after a third has crashed",
    simulated(async (cluster) => {
      const { nodes } = await form(cluster, sized(24, 150), { protocol });
      const loads = define(nodes);
      await Promise.all(loads.map((load) => load.next()));
      expectAccurate(loads);
      const survivors = (2 * nodes.length) / 3;
      for (const { name } of nodes.slice(survivors)) await cluster.kill(name);
      await cluster.sleep("1m");
      expectAccurate(loads.slice(0, survivors));
    }),
  );
});

test.for([1, 2, 3, 4, 5, 6])(
  "without UDP and zones, the first result is accurate (seed %i)",
  (seed) =>
    simulated(
      async (cluster) => {
        const { nodes } = await form(cluster, 24, { composition: { streamsOnly: true } });
        const loads = define(nodes);
        await Promise.all(loads.map((load) => load.next()));
        expectAccurate(loads);
      },
      { seed },
    )(),
);

describe("with zones and without UDP", () => {
  /** The nodes of a zone are adjacent, so the zones have different means. */
  async function formZones(cluster: VirtualCluster, sizes: readonly number[]) {
    const zones = sizes.map((size, i) => "abc".charAt(i).repeat(size)).join("");
    cluster.links.block("udp");
    const { nodes, troubles } = await form(cluster, zones.length, {}, zones);
    // The overlay needs this time to close its surplus links between zones.
    await cluster.sleep("30s");
    return { nodes, troubles, loads: define(nodes) };
  }

  test.for([
    [1, 1],
    [1, 4, 30],
    [sized(16, 100), sized(16, 100), sized(16, 100)],
  ])("the first result is accurate (case %#)", (sizes) =>
    simulated(async (cluster) => {
      const { loads, troubles } = await formZones(cluster, sizes);
      await Promise.all(loads.map((load) => load.next()));
      expectAccurate(loads);
      expect(troubles).toEqual([]);
    })(),
  );

  test(
    "results are accurate after a partition between zones, and use few links",
    simulated(async (cluster) => {
      const { nodes, loads } = await formZones(cluster, [20, 20]);
      const names = nodes.map(({ name }) => name);
      cluster.partition(names.slice(0, 20), names.slice(20));
      await cluster.sleep("15s");
      cluster.repair();
      await cluster.sleep("1m");
      expectAccurate(loads);
      const links = nodes.reduce((sum, gossip) => sum + gossip.stats().links, 0);
      // 5 neighbours, and at each end 4 partners and the 6 of the last minute, make about 25.
      expect(links / nodes.length).toBeLessThan(30);
    }),
  );
});

test(
  "an aggregate causes traffic only while a node wants results",
  simulated(async (cluster) => {
    const { nodes } = await form(cluster, 6);
    const packetsIn10s = async () => {
      const before = nodes[1].stats().packetsSent;
      await cluster.sleep("10s");
      return nodes[1].stats().packetsSent - before;
    };
    for (const gossip of nodes.slice(2)) gossip.aggregate("size", () => 1, { onDemand: true });
    expect(await packetsIn10s()).toBeLessThan(10);
    const size = nodes[0].aggregate("size", () => undefined);
    expect((await size.next()).count).toBeCloseTo(4, 1);
    expect(await packetsIn10s()).toBeGreaterThan(50);
    size.close();
    // New nodes must not keep the aggregate running.
    for (let i = 0; i < 10; i++) {
      await cluster.createGossip({ name: `new${i}`, seeds: ["n0"] }).start();
      await cluster.sleep("3s");
    }
    expect(await packetsIn10s()).toBeLessThan(10);
    expect((await nodes[0].aggregate("size", () => 1).next()).count).toBeCloseTo(5, 1);
  }),
);

test(
  "a node that defines an aggregate before it joins gets the cluster's result",
  simulated(async (cluster) => {
    const { nodes } = await form(cluster, 5);
    define(nodes);
    await cluster.sleep("21s");
    const late = cluster.createGossip({ name: "late", seeds: ["n0"] });
    const load = late.aggregate("load", () => 5);
    await late.start();
    expect((await load.next()).count).toBeCloseTo(6, 1);
    const pending = load.next().catch((error: unknown) => error);
    await late.close();
    expect(await pending).toMatchObject({ code: "ERR_STATE" });
  }),
);

test(
  "too many aggregates are reported, and idle aggregates make room",
  simulated(async (cluster) => {
    const { nodes, troubles } = await form(cluster, 2, { aggregates: { cycles: 6 } });
    const many = Array.from({ length: 64 }, (_, i) => nodes[0].aggregate(`a${i}`, () => 1));
    await cluster.sleep("1s");
    expect(nodes[1].stats().capacities).toContainEqual({ kind: "aggregates", used: 64, limit: 64 });
    const extra = nodes[1].aggregate("extra", () => 7);
    expect((await extra.next()).mean).toBe(7);
    expect(new Set(troubles)).toEqual(new Set(["ERR_QUEUE_FULL"]));
    for (const aggregate of many) aggregate.close();
    await cluster.sleep("10s");
    expect((await nodes[0].aggregate("extra", () => undefined).next()).mean).toBeCloseTo(7);
  }),
);

test(
  "a program's own Averaging keeps its events and values",
  simulated(async (cluster) => {
    const means = new Set<number>();
    const loads: Aggregate[] = [];
    for (const value of [0, 1]) {
      const gossip = cluster.createGossip({
        name: `n${value}`,
        seeds: ["n0"],
        tenants: (context) => [new Averaging(context)],
      });
      gossip.on("aggregated", ({ result }) => means.add(Math.round(result.mean)));
      await gossip.start();
      gossip.command("averaging", { type: "contribute", aggregate: "load", value: 100 * value });
      loads.push(gossip.aggregate("load", () => value));
    }
    await cluster.sleep("20s");
    expect(means).toEqual(new Set([50]));
    expectAccurate(loads);
  }),
);

test.each([60, 90, 110, 150])(
  "two nodes that are %i ms apart agree, although their exchanges cross",
  async (ms) => {
    const cluster = new VirtualCluster({ seed: 1, network: { latencyMs: [0.9 * ms, 1.1 * ms] } });
    await cluster.run(async () => {
      const nodes = ["a", "b"].map((name) => cluster.createGossip({ name, seeds: ["a"] }));
      await Promise.all(nodes.flatMap((node) => [node.start(), node.ready()]));
      const [first] = nodes.map((node, i) => node.aggregate("x", () => i + 1));
      for (let i = 0; i < 5; i++) {
        const { mean, count } = await first!.next();
        expect([mean, count]).toEqual([expect.closeTo(1.5, 2), expect.closeTo(2, 1)]);
      }
    });
  },
);
