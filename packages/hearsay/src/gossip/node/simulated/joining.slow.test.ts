/** A gossip node joins, or says why it cannot, and joins no other application. */
import { describe, expect, test } from "vitest";
import { createGossip } from "../../../entry/gossip.ts";
import type { GossipNode, GossipOptions, HearsayError } from "../../../entry/gossip.ts";
import { GossipStage, PROTOCOLS } from "../test/gossip-stage.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

const SECRET = "q8Zr1xKp0Vb7Lm3Tn5Ws9Yc2Hd4Fg6Ja";

const messagesOf = (troubles: HearsayError[]) => troubles.map(({ message }) => message).join("\n");

describe.each(PROTOCOLS)("%s", (protocol) => {
  test.each([{}, { composition: { streamsOnly: true } }])(
    "nodes join, exchange messages and heal a partition where only TCP is open: %j",
    (options) =>
      GossipStage.run({ protocol, secret: SECRET, ...options }, async (stage) => {
        const { cluster } = stage;
        cluster.links.block("udp");
        const nodes = await stage.form(8);
        expect(cluster.now()).toBeLessThan(5000);
        await cluster.sleep("20s");
        cluster.partition(nodes.slice(0, 4), nodes.slice(4));
        for (const node of nodes) await stage.publish(node);
        await cluster.sleep("60s");
        cluster.repair();
        await cluster.until(() => nodes.every(({ got }) => got.size === 8));
        await stage.runJobs(1);
        await cluster.until(() => nodes.every(({ got }) => got.size === 9), { within: "15s" });
      }),
  );

  test("a node returns to UDP when the firewall opens", () =>
    GossipStage.run({ protocol }, async (stage) => {
      stage.cluster.links.block("udp");
      const [, node] = await stage.form(3);
      stage.cluster.links.unblock("udp");
      await stage.cluster.sleep("3m");
      const { links, totalBytesSent, streamBytesSent } = node!.gossip.stats();
      await stage.cluster.sleep("60s");
      const after = node!.gossip.stats();
      expect(after.totalBytesSent - after.streamBytesSent).toBeGreaterThan(
        totalBytesSent - streamBytesSent,
      );
      expect(links).toBe(protocol === "plumtree" ? 2 : 0);
    }));

  test.each([false, true])(
    "another application's node takes the address of a closed node (named: %s)",
    async (isNamed) => {
      const cluster = new VirtualCluster({ seed: 1, globals: true });
      const got: string[] = [];
      const nodes = new Map<string, GossipNode>();
      const start = (application: string, host: number, seeds: () => number[]) =>
        cluster.spawn(`${application}${host}`, async () => {
          const options: GossipOptions<[]> = {
            protocol,
            bind: `10.1.0.${host}:7946`,
            seeds: () => seeds().map((one) => `10.1.0.${one}`),
          };
          const gossip = createGossip({
            ...options,
            ...(isNamed && { name: `${application}${host}` }),
          });
          nodes.set(`${application}${host}`, gossip);
          gossip.on("trouble", () => {});
          gossip
            .topic<string>("news")
            .subscribe(({ value }) => got.push(`${value} to ${application}`));
          await gossip.start();
          await gossip.topic("news").publish(application);
        });
      const scene = async () => {
        // As behind a headless service of Kubernetes, every running node is a seed.
        const hosts = { shop: [1, 2, 3], blog: [11] };
        for (const host of hosts.shop) start("shop", host, () => hosts.shop);
        start("blog", 11, () => hosts.blog);
        await cluster.sleep("20s");
        await nodes.get("shop3")!.close();
        Object.assign(hosts, { shop: [1, 2], blog: [11, 3] });
        start("blog", 3, () => hosts.blog);
        await nodes.get("shop1")!.topic("news").publish("shop");
        await cluster.sleep("2m");
        expect(new Set(got)).toEqual(new Set(["shop to shop", "blog to blog"]));
        expect(nodes.get("blog11")!.peers()).toEqual([
          { name: isNamed ? "blog3" : "10.1.0.3:7946", address: "10.1.0.3:7946" },
        ]);
      };
      await cluster.run(scene).finally(() => cluster.close());
    },
  );

  test("a seed without a name restarts at its address, and is found again at once", async () => {
    const cluster = new VirtualCluster({ seed: 1, globals: true });
    const got: unknown[] = [];
    const start = (host: number) =>
      cluster.spawn(`host${host}`, async () => {
        const gossip = createGossip({ protocol, bind: `10.1.0.${host}:7946`, seeds: ["10.1.0.1"] });
        gossip.on("trouble", () => {});
        gossip.topic("news").subscribe(({ origin }) => host === 2 && got.push(origin));
        await gossip.start();
        if (host === 1) await gossip.topic("news").publish(host);
      });
    const scene = async () => {
      for (const host of [1, 2]) start(host);
      await cluster.sleep("10s");
      await cluster.kill("host1");
      await cluster.sleep("5m");
      start(1);
      await cluster.until(() => got.length === 2, { within: "5s" });
      expect(got).toEqual(["10.1.0.1:7946", "10.1.0.1:7946"]);
    };
    await cluster.run(scene).finally(() => cluster.close());
  });

  test("the report names a seed that advertises an unreachable address", () =>
    GossipStage.run({ protocol }, async (stage) => {
      await stage.start("n0", { advertise: "10.9.9.9:7946", seeds: [] });
      const { troubles } = await stage.start("n1");
      await stage.cluster.sleep("30s");
      expect(messagesOf(troubles)).toMatch(
        /seed 10.0.0.1:7946 advertises the address 10.9.9.9:7946/,
      );
    }));
});

test("the report names a seed that advertises the address of the joining node", () =>
  GossipStage.run({ advertise: "10.9.9.9:7946" }, async (stage) => {
    await stage.start("n0", { seeds: [] });
    const { troubles } = await stage.start("n1");
    await stage.cluster.sleep("30s");
    expect(messagesOf(troubles)).toMatch(
      /10.0.0.1:7946: advertises 10.9.9.9:7946, as this node does/,
    );
  }));

test.each([{}, { secret: SECRET }, { label: "shop" }])(
  "each kind of node names a seed of the other kind: %j",
  (wire) =>
    GossipStage.run(wire, async (stage) => {
      const { cluster } = stage;
      await stage.start("n0");
      const reports: HearsayError[] = [];
      const member = cluster.createNode({ name: "member", seeds: ["n0"], ...wire });
      member.on("trouble", ({ error }) => reports.push(error));
      await member.start();
      const { troubles } = await stage.start("n1", { seeds: ["member"] });
      await cluster.sleep("30s");
      expect(messagesOf(reports)).toMatch(/10.0.0.1:7946: .*a node of createGossip/);
      expect(messagesOf(troubles)).toMatch(/10.0.0.2:7946: is a node of createNode/);
    }),
);
