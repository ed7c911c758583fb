/** Short jobs, and an upgrade from 0.5, among gossip nodes on real sockets. */
import { createGossip } from "hearsay/gossip";
import type { GossipOptions } from "hearsay/gossip";
import { describe, expect, onTestFinished, test } from "vitest";
import { gossipOf } from "../checks/promises/simulated.mjs";
import { isNightly, promptly, sized } from "../scripts/gate.mjs";

const old = await gossipOf("0.5");
const SECRET = "q8Zr1xKp0Vb7Lm3Tn5Ws9Yc2Hd4Fg6Ja";
/** On 127.0.0.1, other tests send to ports that were once theirs. Only Linux has more loopback addresses. */
const HOST = process.platform === "linux" ? "127.0.86.1" : "127.0.0.1";

/** Below the source ports of dials: a node of 0.5 does not notice when it has connected to itself. */
let nextFixedPort = 21_000;

const range = (count: number) => Array.from({ length: count }, (_, i) => i);

function deployment(protocol: NonNullable<GossipOptions["protocol"]>, port = () => 0) {
  const seeds: string[] = [];
  const reports: string[] = [];
  let published = 0;
  const start = async (create = createGossip) => {
    const options = {
      protocol,
      secret: SECRET,
      bind: `${HOST}:${port()}`,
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

  // With rumors, a newcomer waits until a peer of 0.5 chooses it by chance. The gate simulates that upgrade.
  test.runIf(protocol === "plumtree" || isNightly)(
    "a node-by-node upgrade from 0.5 loses nothing",
    async () => {
      const { startServer, runJob, expectAllDelivered } = deployment(
        protocol,
        () => nextFixedPort++,
      );
      const nodes = [];
      for (const _ of range(sized(4, 12))) nodes.push(await startServer(old.createGossip));
      for (const i of nodes.keys()) {
        for (const node of nodes) await node.publish();
        // One at a time: a closing job of 0.5 confirms messages, but does not pass them on.
        await runJob();
        await runJob(old.createGossip);
        const replaced = nodes[i]!;
        nodes[i] = await startServer();
        // A closing node of 0.5 passes on only its own messages.
        await expectAllDelivered(nodes);
        await replaced.gossip.close();
      }
      await expectAllDelivered(nodes);
    },
  );
});
