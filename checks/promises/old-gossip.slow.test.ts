/** Gossip nodes of 0.5 and of today in one simulated cluster, while it is upgraded node by node. */
import type { GossipNode, GossipOptions } from "hearsay/gossip";
import { VirtualCluster } from "hearsay/sim";
import { describe, expect, test } from "vitest";
import { seeds } from "../../scripts/gate.mjs";
import { gossipOf } from "./simulated.mjs";

const { GossipNode: OldGossipNode } = await gossipOf("0.5");
const SECRET = "q8Zr1xKp0Vb7Lm3Tn5Ws9Yc2Hd4Fg6Ja";
/** With this seed, datagrams kept an unused link open for over a minute. */
const LATE_CLOSE = 646_231_324;

interface Instance {
  readonly gossip: GossipNode;
  readonly got: number[];
}

function stage(seed: number, common: GossipOptions<[]>) {
  let next: GossipOptions<[]> = {};
  const cluster = new VirtualCluster({
    seed,
    network: { latencyMs: [1, 10] },
    // The cluster only starts and stops this node, and both kinds have these methods.
    makeNode: (_, ports) => new OldGossipNode(next, ports) as never,
  });
  const reports: string[] = [];
  let published = 0;
  const start = async (
    name: string,
    isOld: boolean,
    own: GossipOptions<[]> = {},
  ): Promise<Instance> => {
    const options = (next = { seeds: ["n0", "n1"], ...common, ...own, name });
    const gossip = isOld
      ? (cluster.createNode({ name }) as unknown as GossipNode)
      : cluster.createGossip(options);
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

describe.each(["plumtree", "push", "pull", "pushpull"] as const)("%s", (protocol) => {
  test.each(seeds(2, 10, [LATE_CLOSE]))(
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
        // The nodes agree on the stamps that they have estimated, so that comparisons end.
        const repairs = () =>
          nodes.map(({ gossip }) => gossip.stats().streamBytesSent).reduce((a, b) => a + b);
        const before = repairs();
        await cluster.sleep("20s");
        expect(repairs() - before).toBeLessThan(protocol === "plumtree" ? 12_000 : 1);
      });
    },
  );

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
    "aggregates report peers of 0.5 (without UDP: %s)",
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
        const [size] = nodes.slice(1).map(({ gossip }) => gossip.aggregate("size", () => 1));
        await cluster.sleep("20s");
        for (const node of nodes) await publish(node);
        await cluster.sleep("10s");
        expect(size?.count).toBeCloseTo(2, 1);
        expect(nodes.map(sorted)).toEqual(nodes.map(all));
        expect(new Set(reports.map((report) => report.split(" or older")[0]))).toEqual(
          new Set(["n1: the peer n0 runs hearsay 0.5", "n2: the peer n0 runs hearsay 0.5"]),
        );
      });
    },
  );

  test("a node reports what its peers of 0.5 have evicted", async () => {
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

test.each(["plumtree", "pushpull"] as const)(
  "maps report nodes of 0.5, and converge after the upgrade: %s",
  async (protocol) => {
    const { cluster, start, publish, all, reports } = stage(1, { protocol });
    await cluster.run(async () => {
      const nodes: Instance[] = [];
      for (let i = 0; i < 4; i++) nodes.push(await start(`n${i}`, true));
      for (const i of nodes.keys()) {
        await cluster.sleep("5s");
        await nodes[i]!.gossip.close();
        const node = (nodes[i] = await start(`n${i}`, false));
        await node.gossip.map("m").ready();
        await node.gossip.map("m").set(`n${i}`, i);
        await publish(node);
      }
      await cluster.sleep("15s");
      expect(nodes.map(({ gossip }) => gossip.map("m").size)).toEqual([4, 4, 4, 4]);
      expect(nodes.map(sorted)).toEqual(nodes.map(all));
      expect(reports).not.toEqual([]);
      for (const report of reports) expect(report).toContain("Finish the upgrade");
    });
  },
);

test("nodes with zones keep their links to nodes of 0.5", async () => {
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
