/** Short jobs, and an upgrade from the previous release, among gossip nodes on real sockets. */
import { createGossip } from "hearsay/gossip";
import type { GossipOptions } from "hearsay/gossip";
import { describe, expect, onTestFinished, test } from "vitest";
import { previousGossip } from "../checks/promises/simulated.mjs";
import { isNightly, promptly, sized } from "../scripts/gate.mjs";

const old = await previousGossip();
const SECRET = "q8Zr1xKp0Vb7Lm3Tn5Ws9Yc2Hd4Fg6Ja";
/** On 127.0.0.1, other tests send to ports that were once theirs. Only Linux has more loopback addresses. */
const HOST = process.platform === "linux" ? "127.0.86.1" : "127.0.0.1";

const range = (count: number) => Array.from({ length: count }, (_, i) => i);

function deployment(protocol: NonNullable<GossipOptions["protocol"]>) {
  const seeds: string[] = [];
  const reports: string[] = [];
  let published = 0;
  const start = async (create = createGossip) => {
    const options = {
      protocol,
      secret: SECRET,
      bind: `${HOST}:0`,
      closeTimeoutMs: promptly(8000),
    };
    const gossip = create({ ...options, seeds: () => seeds.slice(-3) });
    onTestFinished(() => gossip.stop());
    const news = gossip.topic<number>("news");
    const got: number[] = [];
    news.subscribe(({ value }) => got.push(value));
    gossip.on("trouble", ({ error }) => error.code === "ERR_JOIN" || reports.push(error.message));
    await gossip.start();
    return { gossip, got, publish: () => news.publish(published++) };
  };
  const startServer = async (create = createGossip) => {
    const node = await start(create);
    await node.gossip.ready();
    seeds.push(node.gossip.address);
    return node;
  };
  const runJob = async (create = createGossip) => {
    const job = await start(create);
    await job.publish();
    await job.gossip.close();
  };
  const expectAllDelivered = async (nodes: { got: number[] }[]) => {
    await expect.poll(() => nodes.filter(({ got }) => got.length < published).length).toBe(0);
    for (const { got } of nodes) expect(got.toSorted((a, b) => a - b)).toEqual(range(published));
    expect(reports).toEqual([]);
  };
  return { startServer, runJob, expectAllDelivered };
}

describe.each(["plumtree", "pushpull"] as const)("%s", (protocol) => {
  test("short jobs that end in groups of eight lose nothing", async () => {
    const { startServer, runJob, expectAllDelivered } = deployment(protocol);
    const nodes = [];
    for (const _ of range(sized(6, 50))) nodes.push(await startServer());
    for (const _ of range(sized(8, 125))) await Promise.all(range(8).map(() => runJob()));
    await expectAllDelivered(nodes);
  });

  // With rumors, repair picks among exited jobs at random, which takes long. The gate simulates that upgrade.
  test.runIf(protocol === "plumtree" || isNightly)(
    "a node-by-node upgrade from the previous release loses nothing",
    async () => {
      const { startServer, runJob, expectAllDelivered } = deployment(protocol);
      const nodes: Awaited<ReturnType<typeof startServer>>[] = [];
      for (const _ of range(sized(4, 12))) nodes.push(await startServer(old.createGossip));
      for (const [i, replaced] of nodes.entries()) {
        for (const node of nodes) await node.publish();
        await Promise.all([runJob(), runJob(old.createGossip)]);
        nodes[i] = await startServer();
        await replaced.gossip.map("m").ready();
        await replaced.gossip.map("m").set(`key ${i}`, i);
        // A closing node hands over only to peers that it knows, and with rumors these may all have exited.
        await expectAllDelivered(nodes);
        await expect
          .poll(() => nodes.every(({ gossip }) => gossip.map("m").size === i + 1))
          .toBe(true);
        await replaced.gossip.close();
      }
      await expectAllDelivered(nodes);
    },
  );
});
