/** Gossip nodes of the previous release and of today in one simulated cluster, during an upgrade. */
import { GossipNode } from "hearsay/gossip";
import type { GossipOptions } from "hearsay/gossip";
import { VirtualCluster } from "hearsay/sim";
import { describe, expect, test } from "vitest";
import { PagedList } from "../../packages/simulator/src/test/paged-list.ts";
import { isNightly, seeds, sized } from "../../scripts/gate.mjs";
import { previousGossip } from "./simulated.mjs";

const { GossipNode: OldGossipNode } = await previousGossip();
const SECRET = "q8Zr1xKp0Vb7Lm3Tn5Ws9Yc2Hd4Fg6Ja";
/** With this seed and rumors, datagrams kept an unused link open for over a minute. */
const LATE_CLOSE = 646_231_324;
const PROTOCOLS = ["plumtree", "pushpull", "push", "pull"] as const;

/** The gate runs the first `count` cases, and the nightly run all of them. */
const firstOf = <T>(count: number, cases: readonly T[]): T[] =>
  cases.slice(0, sized(count, Infinity));

interface Instance {
  readonly gossip: GossipNode;
  readonly got: number[];
}

function stage(seed: number, common: GossipOptions<[]>, { isNamed = true, isLossy = false } = {}) {
  let next = { isOld: true, options: common };
  const cluster = new VirtualCluster({
    seed,
    network: isLossy ? { latencyMs: [50, 900], loss: 0.3, duplicate: 0.1 } : { latencyMs: [1, 10] },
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

// In the gate, `upgrade-and-back.slow.test.ts` upgrades nodes with Plumtree.
describe.each(PROTOCOLS.slice(sized(1, 0)))("%s", (protocol) => {
  test.each(seeds(0, 10, [LATE_CLOSE]))(
    "an upgrade under traffic loses and repeats nothing (seed %i)",
    async (seed) => {
      const { cluster, start, publish, all, reports } = stage(seed, {
        protocol,
        ...(seed % 2 === 0 && { secret: SECRET }),
      });
      await cluster.run(async () => {
        const nodes: Instance[] = [];
        for (let i = 0; i < 6; i++) nodes.push(await start(`n${i}`, true));
        await cluster.sleep("5s");
        for (const i of nodes.keys()) {
          for (const node of nodes) await publish(node);
          await nodes[i]!.gossip.close();
          nodes[i] = await start(`n${i}`, false);
          for (const isOld of [true, false]) {
            const job = await start("job", isOld);
            await publish(job);
            await job.gossip.close();
          }
          await cluster.sleep("5s");
        }
        await cluster.sleep("70s");
        expect(nodes.map(sorted)).toEqual(nodes.map(all));
        expect(reports).toEqual([]);
        // The nodes agree on all stamps, so that comparisons end.
        const repairs = () =>
          nodes.map(({ gossip }) => gossip.stats().streamBytesSent).reduce((a, b) => a + b);
        const before = repairs();
        await cluster.sleep("20s");
        expect(repairs() - before).toBeLessThan(protocol === "plumtree" ? 12_000 : 1);
      });
    },
  );
});

describe.each(firstOf(1, PROTOCOLS))("%s", (protocol) => {
  test.each([true, false])(
    "nodes of both versions catch up with each other (the cut-off one is old: %s)",
    async (isOld) => {
      const { cluster, start, publish, all, reports } = stage(1, { protocol });
      await cluster.run(async () => {
        const nodes = [
          await start("n0", !isOld),
          await start("n1", !isOld),
          await start("cut", isOld),
        ];
        await cluster.sleep("10s");
        cluster.links.isolate(["cut"]);
        await cluster.sleep("10s");
        for (let i = 0; i < 40; i++) {
          const job = await start("job", !isOld);
          await publish(job);
          await job.gossip.close();
        }
        await publish(nodes[2]!);
        cluster.repair();
        await cluster.sleep("70s");
        expect(nodes.map(sorted)).toEqual(nodes.map(all));
        expect(reports).toEqual([]);
      });
    },
  );

  test.each([false, true])(
    "aggregates count the nodes of both versions (without UDP: %s)",
    async (streamsOnly) => {
      const { cluster, start, publish, all, reports } = stage(1, {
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

  test.runIf(isNightly).each([false, true])(
    "a slow and lossy network loses nothing (named: %s)",
    async (isNamed) => {
      const { cluster, start, publish, all, reports } = stage(
        1,
        { protocol },
        { isNamed, isLossy: true },
      );
      await cluster.run(async () => {
        const nodes: Instance[] = [];
        for (let i = 0; i < 6; i++) nodes.push(await start(`n${i}`, i % 2 === 0));
        for (const { gossip } of nodes) await gossip.ready();
        for (const node of nodes) await publish(node);
        await cluster.sleep("120s");
        expect(nodes.map(sorted)).toEqual(nodes.map(all));
        expect(reports).toEqual([]);
      });
    },
  );

  test("a node reports what its older peers have evicted", async () => {
    const { cluster, start, publish } = stage(1, { protocol, repair: { maxCount: 16 } });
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

describe.each(firstOf(1, ["plumtree", "pushpull"] as const))("%s", (protocol) => {
  test.each(firstOf(1, [true, false]))(
    "an upgrade keeps maps and aggregates (named: %s)",
    async (isNamed) => {
      const { cluster, start, publish, all, reports } = stage(1, { protocol }, { isNamed });
      const open = async (i: number, isOld: boolean) => {
        const node = await start(`n${i}`, isOld);
        return { ...node, map: node.gossip.map("m"), size: node.gossip.aggregate("size", () => 1) };
      };
      await cluster.run(async () => {
        const nodes = [];
        for (let i = 0; i < 4; i++) nodes.push(await open(i, true));
        await cluster.sleep("5s");
        for (const [i, old] of nodes.entries()) {
          await old.map.set(`old ${i}`, i);
          await old.gossip.close();
          const node = await open(i, false);
          nodes[i] = node;
          await node.map.ready();
          await node.map.set(`new ${i}`, i);
          await publish(node);
          await cluster.sleep("30s");
          for (const { map, size } of nodes) {
            expect(map.size).toBe(2 * (i + 1));
            expect(size.count).toBeCloseTo(4, 1);
          }
        }
        expect(nodes.map(sorted)).toEqual(nodes.map(all));
        expect(reports).toEqual([]);
      });
    },
  );
});

test.each(
  firstOf(1, [
    ["pushpull", false, "a"],
    ["plumtree", true, "a"],
    ["plumtree", false, "z"],
    ["pushpull", true, "z"],
  ] as const),
)(
  "an upgrade to new pods with a lagging list loses nothing (%s, named: %s, from m to %s)",
  async (protocol, isNamed, prefix) => {
    const { cluster, start, publish, all, reports } = stage(
      1,
      { protocol, seeds: [] },
      { isNamed },
    );
    const list = new PagedList(cluster, { pageSize: 3, lagMs: 30_000 });
    const open = async (name: string, isOld: boolean) => {
      const node = await start(name, isOld, { discovery: list.provider });
      const map = node.gossip.map("m");
      await map.ready();
      return { ...node, map };
    };
    await cluster.run(async () => {
      const names = ["m0", "m1", "m2", "m3", "m4"];
      for (const name of names) list.add(name);
      await cluster.sleep("30s");
      const nodes = await Promise.all(names.map((name) => open(name, true)));
      for (const [i, old] of nodes.entries()) {
        list.add(`${prefix}${i}`);
        const node = await open(`${prefix}${i}`, false);
        nodes[i] = node;
        expect(node.map.size).toBe(2 * i);
        await Promise.all([node.map.set(`new ${i}`, i), publish(node)]);
        await Promise.all([old.map.set(`old ${i}`, i), publish(old)]);
        list.remove(`m${i}`);
        await old.gossip.close();
        await cluster.sleep("2s");
        cluster.links.isolate([`m${i}`]);
        await cluster.sleep("8s");
      }
      await cluster.sleep("30s");
      expect(nodes.map(({ map }) => map.size)).toEqual(nodes.map(() => 10));
      expect(nodes.map(sorted)).toEqual(nodes.map(all));
      expect(reports).toEqual([]);
    });
  },
);

test.each(firstOf(1, [256, 1400]))(
  "a new node exchanges all messages with older peers that send small packets (own packets: %i bytes)",
  async (packetBytes) => {
    const { cluster, start, publish, all, reports } = stage(
      1,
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
  const { cluster, start, publish, all, reports } = stage(1, { hyparview: { swapMs: 0 } });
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
    const { cluster, start, publish, all, reports } = stage(1, {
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
