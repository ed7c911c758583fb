/** A gossip node concludes only from evidence that it is the first or the last. */
import { describe, expect, test } from "vitest";
import { createGossip } from "../../../entry/gossip.ts";
import type { GossipNode } from "../../../entry/gossip.ts";
import { around } from "../../../../../simulator/src/network/place.ts";
import { GossipStage } from "../test/gossip-stage.ts";
import type { Listener } from "../test/gossip-stage.ts";
import { PagedList } from "../../../../../simulator/src/test/paged-list.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

const namesOf = (prefix: string, length: number) => Array.from({ length }, (_, i) => prefix + i);
const codesOf = (nodes: Listener[]) =>
  nodes.flatMap(({ troubles }) => troubles.map(({ code }) => code));
const silentSeedsOf = (nodes: Listener[]) =>
  Math.max(...nodes.map(({ gossip }) => gossip.stats().silentSeeds));
const DISCOVERY = { seeds: [], discovery: "kubernetes" };

/** Starts the nodes together, and ignores the reports of their start. */
async function startAll(stage: GossipStage, names: string[]): Promise<Listener[]> {
  const nodes = await Promise.all(names.map((name) => stage.start(name)));
  await Promise.all(nodes.map(({ gossip }) => gossip.ready()));
  await stage.cluster.sleep("20s");
  for (const { troubles } of nodes) troubles.length = 0;
  return nodes;
}

/** Closes nodes together. The address of each is silent as soon as it has closed. */
async function remove({ cluster }: GossipStage, nodes: Listener[]): Promise<void> {
  const closing = nodes.map(async ({ gossip, name }) => {
    await gossip.close();
    cluster.links.cut(around(name));
  });
  await Promise.all(closing);
}

describe.each(["plumtree", "pushpull"] as const)("%s", (protocol) => {
  test("close() hands over to a new run at the address of a seed", async () => {
    const cluster = new VirtualCluster({ seed: 1, globals: true });
    const nodes: GossipNode[] = [];
    const got: unknown[][] = [];
    const start = (host: number) =>
      cluster.spawn(`host${host}`, async () => {
        const gossip = createGossip({ protocol, bind: `10.1.0.${host}:7946`, seeds: ["10.1.0.1"] });
        got[host] = [];
        nodes[host] = gossip;
        gossip.on("trouble", () => {});
        gossip.topic("news").subscribe(({ value }) => got[host]!.push(value));
        await gossip.start();
      });
    const scene = async () => {
      for (const host of [1, 2]) start(host);
      await cluster.sleep("20s");
      await cluster.kill("host1");
      start(1);
      await cluster.sleep(100);
      await nodes[2]!.topic("news").publish("last");
      await nodes[2]!.map("flags").set("dark", true);
      await nodes[2]!.close();
      expect([got[1], nodes[1]!.map("flags").get("dark")]).toEqual([["last"], true]);
    };
    await cluster.run(scene).finally(() => cluster.close());
  });

  test("close() hands over to a listed node that it has never met", () =>
    GossipStage.run({ protocol }, async (stage) => {
      const seeds = ["n0"];
      const [seed, node] = [
        await stage.start("n0"),
        await stage.start("n1", { seeds: () => seeds }),
      ];
      await node.gossip.ready();
      await seed.gossip.close();
      await stage.cluster.sleep("30s");
      const successor = await stage.start("n2", { seeds: [] });
      seeds.push("n2");
      await stage.publish(node);
      await node.gossip.close();
      expect(successor.got.size).toBe(1);
    }));

  test("publish() waits once for peers that are silent", () =>
    GossipStage.run({ protocol }, async (stage) => {
      const { cluster } = stage;
      const [last] = (await startAll(stage, namesOf("n", 10))) as [Listener];
      cluster.links.cut(around("n0"));
      const from = cluster.now();
      await stage.publish(last, 2200);
      await last.gossip.map("flags").ready();
      expect(codesOf([last])).toEqual(["ERR_TIMEOUT"]);
      expect(cluster.now() - from).toBeLessThan(90_000);
    }));

  describe.each([{}, { seeds: ["n0", "n1", "n2"] }, DISCOVERY])("%j", (where) => {
    test.each([3, 24])("the last node publishes at once after a scale-down from %i nodes", (size) =>
      GossipStage.run({ protocol, ...where }, async (stage) => {
        const [last, ...others] = (await startAll(stage, namesOf("n", size))) as [Listener];
        await remove(stage, others);
        await stage.cluster.sleep("1m");
        const from = stage.cluster.now();
        await stage.publish(last, 1100);
        await last.gossip.map("flags").ready();
        await last.gossip.map("flags").set("dark", true);
        expect(codesOf([last])).toEqual([]);
        expect(stage.cluster.now() - from).toBeLessThan(3000);
        await last.gossip.close();
        // A new run may be behind the silent address of a seed that is still listed.
        expect(codesOf([last])).toEqual(
          "seeds" in where && where !== DISCOVERY ? ["ERR_TIMEOUT"] : [],
        );
      }),
    );

    test("nodes that close together do not wait for each other's timeouts", () =>
      GossipStage.run({ protocol, ...where }, async (stage) => {
        const nodes = await startAll(stage, namesOf("n", 12));
        await Promise.all(nodes.map(({ gossip }) => gossip.map("flags").ready()));
        for (const node of nodes)
          await node.gossip.map("flags").set(node.name, await stage.publish(node));
        const from = stage.cluster.now();
        await remove(stage, nodes);
        expect(codesOf(nodes)).toEqual([]);
        expect(stage.cluster.now() - from).toBeLessThan(4000);
      }));

    test("silent seeds are counted during a partition, but not after a scale-down", () =>
      GossipStage.run({ protocol, ...where }, async (stage) => {
        const { cluster } = stage;
        const nodes = await startAll(stage, namesOf("n", 12));
        const [zone, rest] = [nodes.slice(0, 4), nodes.slice(4)];
        cluster.partition(zone, rest);
        await cluster.sleep("1m");
        for (let i = 0; i < 24; i++) {
          expect(silentSeedsOf(nodes)).toBeGreaterThan(0);
          await cluster.sleep("5s");
        }
        cluster.repair();
        await cluster.sleep("1m");
        expect(silentSeedsOf(nodes)).toBe(0);
        await remove(stage, zone);
        await cluster.sleep("2m");
        expect(silentSeedsOf(rest)).toBe(0);
      }));
  });

  test.each(["seeds", "discovery"])(
    "halves that have never met merge through their %s",
    (option) => {
      const racks = [namesOf("a", 10), namesOf("b", 10)];
      return GossipStage.run({ protocol, seeds: [], [option]: racks.flat() }, async (stage) => {
        const starting = startAll(stage, racks.flat());
        stage.cluster.partition(...racks);
        const nodes = await starting;
        await stage.cluster.sleep("5m");
        stage.cluster.repair();
        await stage.publish(nodes[0]!);
        await stage.cluster.until(() => nodes.every(({ got }) => got.size === 1), { within: "5m" });
        expect(nodes.flatMap(({ missed }) => missed)).toEqual([]);
      });
    },
  );

  test("new nodes that fill the first pages are ready only with the map of an old node", () => {
    return GossipStage.run({ protocol, seeds: [] }, async (stage) => {
      const list = new PagedList(stage.cluster, { pageSize: 5, lagMs: 0 });
      const load = async (name: string) => {
        list.add(name);
        const flags = (await stage.start(name, { discovery: list.provider })).gossip.map("flags");
        await flags.ready();
        return { flags, size: flags.size };
      };
      await (await load("old")).flags.set("dark", true);
      const loaded = await Promise.all(namesOf("new", 24).map(load));
      expect(loaded.filter(({ size }) => size === 0)).toHaveLength(0);
    });
  });
});

test("a departure crosses a slow network", () =>
  GossipStage.run({}, async (stage) => {
    stage.cluster.links.setLatency([260, 260]);
    const [last, ...others] = (await startAll(stage, namesOf("n", 2))) as [Listener];
    await remove(stage, others);
    await stage.publish(last);
    await last.gossip.close();
    expect(codesOf([last])).toEqual([]);
  }));

test("three nodes find each other among 200 silent addresses", () => {
  const names = namesOf("n", 3);
  const discovery = [...namesOf("10.9.0.", 200), ...names];
  return GossipStage.run({ seeds: [], discovery }, async (stage) => {
    const nodes = await startAll(stage, names);
    expect(nodes.map(({ gossip }) => gossip.peers().length)).toEqual([2, 2, 2]);
    expect(stage.cluster.now()).toBeLessThan(60_000);
  });
});

test.each([1, 8])("%i seeds share one probe from each node every 30 seconds", (count) =>
  GossipStage.run(
    { seeds: namesOf("n", count), hyparview: { shuffleIntervalMs: 0 } },
    async (stage) => {
      const nodes = await startAll(stage, namesOf("n", 24));
      // Without shuffles, a node that is no seed sends datagrams only to probe its seeds.
      const clients = nodes.slice(count);
      const sent = () => clients.reduce((sum, { gossip }) => sum + gossip.stats().packetsSent, 0);
      const before = sent();
      await stage.cluster.sleep("5m");
      expect(Math.abs((sent() - before) / clients.length - 10)).toBeLessThan(2);
    },
  ),
);
