/** Gossip nodes of the previous release and of today in one simulated cluster, with options that the campaign does not draw. */
import { GossipNode } from "hearsay/gossip";
import type { GossipOptions } from "hearsay/gossip";
import { VirtualCluster } from "hearsay/sim";
import { describe, expect, test } from "vitest";
import { isNightly, sized } from "../../scripts/gate.mjs";
import { previousGossip } from "./simulated.mjs";

const { GossipNode: OldGossipNode } = await previousGossip();
const PROTOCOLS = ["plumtree", "pushpull", "push", "pull"] as const;

/** The gate runs the first `count` cases, and the nightly run all of them. */
const firstOf = <T>(count: number, cases: readonly T[]): T[] =>
  cases.slice(0, sized(count, Infinity));

interface Instance {
  readonly gossip: GossipNode;
  readonly got: number[];
}

function stage(common: GossipOptions<[]>, { isNamed = true } = {}) {
  let next = { isOld: true, options: common };
  const cluster = new VirtualCluster({
    seed: 1,
    network: { latencyMs: [1, 10] },
    // The cluster only starts and stops this node, and both kinds have these methods.
    makeNode: (_, ports) =>
      new (next.isOld ? OldGossipNode : GossipNode)(next.options, ports) as never,
  });
  const reports: string[] = [];
  let published = 0;
  const start = async (
    name: string,
    isOld: boolean,
    own: GossipOptions<[]> = {},
  ): Promise<Instance> => {
    next = { isOld, options: { seeds: ["n0", "n1"], ...common, ...own, ...(isNamed && { name }) } };
    const gossip = cluster.createNode({ name }) as unknown as GossipNode;
    const got: number[] = [];
    gossip.topic<number>("news").subscribe(({ value }) => got.push(value));
    gossip.on("trouble", ({ error }) => {
      if (error.code !== "ERR_JOIN") reports.push(`${name}: ${error.message}`);
    });
    await gossip.start();
    return { gossip, got };
  };
  const publish = ({ gossip }: Instance) => gossip.topic("news").publish(published++);
  const all = () => Array.from({ length: published }, (_, i) => i);
  return { cluster, start, publish, all, reports };
}

const sorted = ({ got }: Instance) => got.toSorted((a, b) => a - b);

describe.each(firstOf(1, PROTOCOLS))("%s", (protocol) => {
  test.each([false, true])(
    "aggregates count the nodes of both versions (without UDP: %s)",
    async (streamsOnly) => {
      const { cluster, start, publish, all, reports } = stage({
        protocol,
        composition: { streamsOnly },
      });
      await cluster.run(async () => {
        const nodes = [await start("n0", true), await start("n1", false), await start("n2", false)];
        await cluster.sleep("5s");
        for (const { gossip } of nodes)
          gossip.on("neighbourDown", () => reports.push("link closed"));
        const sizes = nodes.map(({ gossip }) => gossip.aggregate("size", () => 1));
        await cluster.sleep("20s");
        for (const node of nodes) await publish(node);
        await cluster.sleep("10s");
        for (const { count } of sizes) expect(count).toBeCloseTo(3, 1);
        expect(nodes.map(sorted)).toEqual(nodes.map(all));
        expect(reports).toEqual([]);
      });
    },
  );

  test("a node reports what its older peers have evicted", async () => {
    const { cluster, start, publish } = stage({ protocol, repair: { maxCount: 16 } });
    await cluster.run(async () => {
      const [old] = [await start("n0", true), await start("n1", true)];
      for (let i = 0; i < 30; i++) await publish(old);
      await cluster.sleep("5s");
      const { gossip, got } = await start("cut", false);
      await cluster.sleep("40s");
      cluster.links.isolate(["cut"]);
      await cluster.sleep("10s");
      for (let i = 0; i < 50; i++) await publish(old);
      await cluster.sleep("5s");
      cluster.repair();
      await cluster.sleep("70s");
      expect([got.length, gossip.stats().missed]).toEqual([16 + 16, 50 - 16]);
    });
  });
});

test.each(firstOf(1, [256, 1400]))(
  "a new node exchanges all messages with older peers that send small packets (own packets: %i bytes)",
  async (packetBytes) => {
    const { cluster, start, publish, all, reports } = stage(
      { protocol: "pushpull" },
      { isNamed: false },
    );
    await cluster.run(async () => {
      const nodes: Instance[] = [];
      for (let i = 0; i < 10; i++)
        nodes.push(await start(`n${i}`, true, { composition: { packetBytes: 256 } }));
      await cluster.sleep("10s");
      const added = await start("added", false, { composition: { packetBytes } });
      nodes.push(added);
      for (const node of nodes) await publish(node);
      await cluster.sleep("90s");
      expect(nodes.map(sorted)).toEqual(nodes.map(all));
      expect(reports).toEqual([]);
    });
  },
);

test("nodes with zones keep their links to older nodes without a zone", async () => {
  const { cluster, start, publish, all, reports } = stage({ hyparview: { swapMs: 0 } });
  await cluster.run(async () => {
    const nodes: Instance[] = [];
    for (const zone of "-ab".repeat(6)) {
      const isOld = zone === "-";
      nodes.push(await start(`n${nodes.length}`, isOld, isOld ? {} : { zone }));
    }
    for (const node of nodes) await publish(node);
    await cluster.sleep("90s");
    for (const { gossip } of nodes) gossip.on("neighbourDown", () => reports.push("link closed"));
    for (const node of nodes) await publish(node);
    await cluster.sleep("20s");
    expect(nodes.map(sorted)).toEqual(nodes.map(all));
    expect(reports).toEqual([]);
    const drops = nodes.flatMap(({ gossip }) => Object.keys(gossip.stats().drops));
    for (const reason of ["unknownType", "malformed"]) expect(drops).not.toContain(reason);
  });
});

test.runIf(isNightly)(
  "without UDP, nodes with zones share aggregates and messages with older nodes",
  async () => {
    const { cluster, start, publish, all, reports } = stage({
      composition: { streamsOnly: true },
    });
    await cluster.run(async () => {
      const nodes: Instance[] = [];
      for (const [i, zone] of [..."aB".repeat(6)].entries()) {
        nodes.push(await start(`n${i}`, i % 3 === 0, { zone }));
      }
      await cluster.sleep("30s");
      const sizes = nodes.map(({ gossip }) => gossip.aggregate("size", () => 1));
      for (const node of nodes) await publish(node);
      await cluster.sleep("30s");
      for (const { count = NaN } of sizes) expect(Math.abs(count / 12 - 1)).toBeLessThan(0.05);
      expect(nodes.map(sorted)).toEqual(nodes.map(all));
      expect(reports).toEqual([]);
      const drops = nodes.flatMap(({ gossip }) => Object.keys(gossip.stats().drops));
      for (const reason of ["unknownType", "malformed"]) expect(drops).not.toContain(reason);
    });
  },
);
