/** Gossip nodes in clusters that have seen many publishers, and beyond the limits of their logs. */
import { describe, expect, test } from "vitest";
import { hasTurn, sized } from "../../../../../../scripts/gate.mjs";
import { around, way } from "../../../../../simulator/src/network/place.ts";
import { GossipStage, PROTOCOLS } from "../test/gossip-stage.ts";
import type { Listener } from "../test/gossip-stage.ts";

const range = (count: number) => Array.from({ length: count }, (_, i) => i);

/** Bytes that the nodes send in a minute. */
async function idleBytes(stage: GossipStage, nodes: Listener[]): Promise<number> {
  const sent = () => nodes.reduce((sum, { gossip }) => sum + gossip.stats().totalBytesSent, 0);
  const before = sent();
  await stage.cluster.sleep("60s");
  return sent() - before;
}

/** Cuts the last node off for 30 s, while the others publish. Returns the time and the bytes of its catch-up. */
async function catchUp(stage: GossipStage, nodes: Listener[], publishers: Listener[]) {
  const { cluster } = stage;
  const late = nodes.at(-1)!;
  cluster.links.isolate([late.name]);
  const values: number[] = [];
  for (const i of range(30)) {
    // Repair leaves the messages of the last two seconds to the broadcast.
    const due = publishers.filter((_, j) => j % 27 === i);
    for (const publisher of due) values.push(await stage.publish(publisher));
    await cluster.sleep("1s");
  }
  const [from, before] = [cluster.now(), late.gossip.stats().totalBytesReceived];
  cluster.repair();
  // Rumors that waited in a connection arrive at once, and may include the newest message.
  await cluster.sleep(50);
  const newest = values.findLast((value) => !late.got.has(value)) ?? values.at(-1)!;
  await cluster.until(() => late.gossip.peers().length > 0 && late.got.has(newest));
  const newestMs = cluster.now() - from;
  await cluster.until(() => values.every((value) => late.got.has(value)));
  const bytes = late.gossip.stats().totalBytesReceived - before;
  return { newestMs, ms: cluster.now() - from, bytes };
}

describe.each(sized<readonly (typeof PROTOCOLS)[number][]>(["plumtree", "pushpull"], PROTOCOLS))(
  "%s",
  (protocol) => {
    test("age costs neither idle traffic nor time or bytes of a catch-up", async () => {
      const measure = (runs: number, repair = {}) =>
        GossipStage.run({ protocol, repair }, async (stage) => {
          const nodes = await stage.form(4);
          await stage.runJobs(runs);
          await stage.cluster.sleep("3m");
          const idle = await idleBytes(stage, nodes);
          const caughtUp = await catchUp(
            stage,
            nodes,
            range(30).map(() => nodes[0]!),
          );
          expect(nodes.map(({ got }) => got.size)).toEqual(nodes.map(() => runs + 30));
          return { idle, ...caughtUp };
        });
      // A summary is 20 bytes shorter until the first publisher is forgotten, because its horizon and
      // its old tally are zero. The young cluster therefore forgets publishers if the aged one does.
      const [young, aged] = hasTurn(PROTOCOLS.indexOf(protocol))
        ? [await measure(10, { maxOrigins: 4 }), await measure(5000)]
        : [await measure(10), await measure(300)];
      expect(aged.idle).toBeLessThan(1.2 * young.idle);
      // The newest missing message arrives when a probe has found the cluster again, whatever its age.
      expect(aged.ms - aged.newestMs).toBeLessThan(100);
      expect(aged.ms).toBeLessThan(2 * Math.max(young.ms, 2000));
      expect(aged.bytes).toBeLessThan(2 * young.bytes + 4000);
    });

    test("eight jobs that end together lose nothing", () =>
      GossipStage.run({ protocol }, async (stage) => {
        const nodes = await stage.form(2);
        for (const round of range(sized(4, 40))) {
          const jobs = await Promise.all(range(8).map((i) => stage.start(`job${round}-${i}`)));
          await stage.cluster.sleep("3s");
          await Promise.all(jobs.map((job) => stage.publish(job)));
          await Promise.all(jobs.map(({ gossip }) => gossip.close()));
        }
        await stage.cluster.until(() => nodes.every(({ got }) => got.size === stage.published));
      }));

    test("all nodes close together without a wait or a report", () =>
      GossipStage.run({ protocol }, async (stage) => {
        const nodes = await stage.form(8);
        await stage.cluster.sleep("10s");
        await Promise.all(nodes.map((node) => stage.publish(node)));
        const from = stage.cluster.now();
        await Promise.all(nodes.map(({ gossip }) => gossip.close()));
        expect(stage.cluster.now() - from).toBeLessThan(2000);
        expect(nodes.flatMap(({ troubles }) => troubles)).toEqual([]);
      }));

    test("a forgotten publisher is heard again, and no node reports its earlier messages", () =>
      GossipStage.run({ protocol, repair: { maxOrigins: 4 } }, async (stage) => {
        const nodes = await stage.form(3);
        for (const _ of range(3)) {
          await stage.publish(nodes[2]!, 5);
          await stage.runJobs(10);
          await stage.cluster.sleep("90s");
          nodes.push(await stage.start(`late${nodes.length}`));
        }
        const value = await stage.publish(nodes[2]!);
        await stage.cluster.sleep("60s");
        for (const { got, missed } of nodes) expect([got.has(value), missed]).toEqual([true, []]);
      }));

    test("a node that missed forgotten publishers reports one possible loss, and its peers report none", () =>
      GossipStage.run({ protocol, repair: { maxOrigins: 4 } }, async (stage) => {
        const [a, b, cut] = await stage.form(3);
        await stage.runJobs(6);
        await stage.cluster.sleep("10s");
        stage.cluster.links.isolate([cut!.name]);
        // Until its neighbours have dropped the node, TCP keeps their messages for it.
        await stage.cluster.sleep("10s");
        await stage.runJobs(10);
        await stage.cluster.sleep("90s");
        stage.cluster.repair();
        await stage.cluster.sleep("2m");
        expect(cut!.missed).toMatchObject([{ uncertain: true, count: 1 }]);
        expect([a!.missed, b!.missed]).toEqual([[], []]);
      }));

    test("a message from before the horizon is dropped, and each node reports one possible loss", () =>
      GossipStage.run({ protocol, repair: { maxOrigins: 4 } }, async (stage) => {
        const [a, b, cut] = await stage.form(3);
        stage.cluster.links.isolate([cut!.name]);
        const value = await stage.publish(cut!);
        await stage.cluster.sleep("1s");
        await stage.runJobs(10);
        await stage.cluster.sleep("90s");
        stage.cluster.repair();
        await stage.cluster.sleep("2m");
        for (const { got, missed } of [a!, b!]) {
          expect([got.has(value), missed]).toMatchObject([false, [{ uncertain: true }]]);
        }
      }));

    test("a possible loss is reported if only a later node still has the message", () =>
      GossipStage.run({ protocol, repair: { maxOrigins: 4 } }, async (stage) => {
        const [a, cut] = await stage.form(2);
        stage.cluster.links.isolate([cut!.name]);
        await stage.cluster.sleep("10s");
        const value = await stage.publish(cut!);
        await stage.runJobs(10);
        await stage.cluster.sleep("10s");
        const next = await stage.start("next", { seeds: ["n0", "n1"] }, (cluster) => {
          cluster.repair();
          cluster.links.isolate([a!.name]);
        });
        await stage.cluster.sleep("90s");
        await cut!.gossip.close();
        stage.cluster.repair();
        await stage.cluster.sleep("3m");
        expect([next.got.has(value), a!.got.has(value)]).toEqual([true, false]);
        expect(a!.missed).toMatchObject([{ uncertain: true }]);
      }));

    test("a job on a host whose clock is an hour behind is heard in an aged cluster", () =>
      GossipStage.run({ protocol, repair: { maxOrigins: 4 } }, async (stage) => {
        const nodes = await stage.form(2);
        await stage.runJobs(10);
        await stage.cluster.sleep("90s");
        stage.cluster.stepClock("job", "-1h");
        await stage.runJobs(1);
        await stage.cluster.until(() => nodes.every(({ got }) => got.size === 11));
      }));

    test("a node keeps its unconfirmed messages while other traffic turns the log over", () =>
      GossipStage.run({ protocol, repair: { maxCount: 16 } }, async (stage) => {
        const [a, b, c] = await stage.form(3);
        await stage.cluster.sleep("10s");
        // The node receives broadcasts for some seconds, but none of its packets arrive.
        stage.cluster.links.cut(way(["n2"], ["n0", "n1"]));
        const value = await stage.publish(c!);
        await stage.publish(a!, 40);
        await stage.cluster.sleep("20s");
        stage.cluster.repair();
        await stage.cluster.until(() => a!.got.has(value) && b!.got.has(value));
      }));

    test("a late joiner is told only of the messages since its start", () =>
      GossipStage.run({ protocol, repair: { maxCount: 16 } }, async (stage) => {
        const [a] = await stage.form(2);
        await stage.publish(a!, 50);
        await stage.cluster.sleep("10s");
        const late = await stage.start("late", {}, (cluster) => cluster.links.isolate(["late"]));
        await stage.cluster.sleep("1s");
        await stage.publish(a!, 40);
        await stage.cluster.sleep("10s");
        stage.cluster.repair();
        await stage.cluster.sleep("90s");
        expect(late.got.size).toBe(16);
        expect(late.missed).toMatchObject([{ origin: "n0", count: 24 }]);
      }));

    test("two nodes keep up with each other while short jobs fill their views", () =>
      GossipStage.run({ protocol, seeds: ["n0", "n1"] }, async (stage) => {
        const nodes = await stage.form(2);
        const history: [atMs: number, published: number][] = [];
        for (let i = 0; i < 300; i++) {
          const job = await stage.start(`job${i}`);
          history.push([stage.cluster.now(), await stage.publish(job)]);
          await job.gossip.close();
          await stage.cluster.sleep(100);
          const [, due = 0] = history.findLast(([at]) => at < stage.cluster.now() - 15_000) ?? [];
          const late = range(due).filter((j) => nodes.some(({ got }) => !got.has(j + 1)));
          expect(late).toEqual([]);
        }
      }));

    // A new link is eager, so each swap of neighbours causes copies that no node has requested.
    const fixedLinks = protocol === "plumtree" ? { hyparview: { swapMs: 0 } } : {};

    test("a large message is not requested again while it arrives on a slow link", () =>
      GossipStage.run({ protocol, ...fixedLinks }, async (stage) => {
        const { cluster } = stage;
        const nodes = await stage.form(12);
        cluster.links.setLatency([20, 40]);
        cluster.links.setBandwidth(4e6);
        const received = () =>
          nodes.reduce((sum, { gossip }) => sum + gossip.stats().totalBytesReceived, 0);
        let before = 0;
        for (const round of range(6)) {
          // Plumtree's first messages form the tree.
          if (round === 3) before = received();
          await nodes[1]!.gossip.topic("large").publish("x".repeat(600_000));
          await cluster.sleep("15s");
        }
        expect(nodes.map(({ gossip }) => gossip.stats().delivered)).toEqual(nodes.map(() => 6));
        expect((received() - before) / 3 / 600_000 / (nodes.length - 1)).toBeLessThan(1.3);
      }));
  },
);

test("a node catches up with many publishers as fast as with one", async () => {
  const measure = (count: number) =>
    GossipStage.run({}, async (stage) => {
      const nodes = await stage.form(hasTurn(4) ? 500 : 60);
      const publishers = nodes.slice(0, -1).map((_, i) => nodes[i % count]!);
      for (const publisher of publishers) await stage.publish(publisher);
      await stage.cluster.sleep("10s");
      return catchUp(stage, nodes, publishers);
    });
  const [one, all] = [await measure(1), await measure(Infinity)];
  expect(all.ms - all.newestMs).toBeLessThan(100);
  expect(all.ms).toBeLessThan(2 * Math.max(one.ms, 2000));
});

test("the smallest frames carry a repair of many publishers", () =>
  GossipStage.run(
    { composition: { maxFrameBytes: 1024, maxLinkBacklogBytes: 4096 } },
    async (stage) => {
      await stage.form(2);
      await stage.runJobs(100);
      const late = await stage.start("late");
      await stage.cluster.until(() => late.got.size === 100);
    },
  ));

test("a first node waits a minute for peers behind a partition, and then says that it continues", () =>
  GossipStage.run({ repair: { maxCount: 16 } }, async (stage) => {
    const [a, b] = await stage.form(2);
    stage.cluster.links.cut(around("n1"));
    const from = stage.cluster.now();
    await stage.publish(a!, 40);
    expect(stage.cluster.now() - from).toBeGreaterThanOrEqual(60_000);
    expect(a!.troubles).toMatchObject([{ code: "ERR_TIMEOUT" }]);
    stage.cluster.repair();
    await stage.cluster.until(() => b!.missed.length > 0);
    expect([b!.got.size, b!.missed]).toMatchObject([16, [{ count: 24 }]]);
  }));
