/** The connections of a gossip node do not grow with the cluster, also where only TCP is open. */
import { expect, test } from "vitest";
import { GossipStage } from "../test/gossip-stage.ts";
import type { Listener } from "../test/gossip-stage.ts";

const SECRET = "q8Zr1xKp0Vb7Lm3Tn5Ws9Yc2Hd4Fg6Ja";
const WITHOUT_UDP = { composition: { streamsOnly: true } };

const linksOf = (nodes: Listener[]) => nodes.map(({ gossip }) => gossip.stats().links);

/** The most links that any node has during so many seconds. */
async function peakOf({ cluster }: GossipStage, nodes: Listener[], seconds: number) {
  let peak = 0;
  for (let i = 0; i < seconds; i++) {
    await cluster.sleep("1s");
    peak = Math.max(peak, ...linksOf(nodes));
  }
  return peak;
}

// Each cluster is much larger than its bounds. Plumtree's links for packets add up for a minute.
test.each([
  { protocol: "plumtree", udp: true, size: 24, idle: 8, busy: 8, seconds: 20 },
  { protocol: "push", udp: true, size: 24, idle: 8, busy: 8, seconds: 20 },
  { protocol: "plumtree", udp: false, size: 64, idle: 24, busy: 40, seconds: 60 },
  { protocol: "push", udp: false, size: 100, idle: 72, busy: 72, seconds: 10 },
] as const)(
  "every node has a bounded number of links, with and without an aggregate: $protocol, UDP $udp",
  ({ protocol, udp, size, idle, busy, seconds }) =>
    GossipStage.run({ protocol }, async (stage) => {
      if (!udp) stage.cluster.links.block("udp");
      const nodes = await stage.form(size);
      await stage.cluster.sleep("20s");
      expect(await peakOf(stage, nodes, seconds)).toBeLessThanOrEqual(idle);
      for (const { gossip } of nodes) gossip.aggregate("one", () => 1);
      expect(await peakOf(stage, nodes, seconds)).toBeLessThanOrEqual(busy);
    }),
);

test("without UDP, a seed admits more newcomers than its maxLinks", () =>
  GossipStage.run(WITHOUT_UDP, async (stage) => {
    const seed = await stage.start("n0", { composition: { streamsOnly: true, maxLinks: 24 } });
    for (let i = 1; i < 40; i++) {
      await (await stage.start(`n${i}`)).gossip.ready();
      await stage.cluster.sleep("2s");
    }
    expect(JSON.stringify(seed.gossip.stats().drops)).not.toContain("tooManyLinks");
  }));

test.each(["plumtree", "push"] as const)(
  "without UDP, probes heal a partition that has outlasted all links and views: %s",
  (protocol) =>
    GossipStage.run({ protocol, ...WITHOUT_UDP }, async (stage) => {
      const nodes = await stage.form(12);
      stage.cluster.partition(nodes.slice(0, 6), nodes.slice(6));
      await stage.cluster.sleep("3m");
      for (const node of nodes) await stage.publish(node);
      stage.cluster.repair();
      await stage.cluster.until(() => nodes.every(({ got }) => got.size === 12), { within: "20s" });
    }),
);

test("a connection for each probe costs an encrypted seed less than 30 bytes/s for each node", () =>
  GossipStage.run({ secret: SECRET, ...WITHOUT_UDP }, async (stage) => {
    const [{ gossip: seed }] = (await stage.form(30)) as [Listener];
    await stage.cluster.sleep("60s");
    const before = seed.stats().totalBytesSent;
    await stage.cluster.sleep("120s");
    expect((seed.stats().totalBytesSent - before) / 120 / 30).toBeLessThan(30);
  }));

test("without UDP, a small cluster with rumors keeps its links, and so needs few dials", () =>
  GossipStage.run({ protocol: "push", ...WITHOUT_UDP }, async (stage) => {
    const nodes = await stage.form(16);
    await stage.cluster.sleep("75s");
    expect(Math.min(...linksOf(nodes))).toBeGreaterThanOrEqual(13);
  }));
