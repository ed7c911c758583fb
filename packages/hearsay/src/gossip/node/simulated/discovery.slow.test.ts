/** A gossip node finds its peers through `discovery` and `join`. */
import { describe, expect, test, vi } from "vitest";
import { postgresDiscovery } from "../../../entry/discovery.ts";
import type { Discovery } from "../../../entry/index.ts";
import { createGossip } from "../../../entry/gossip.ts";
import { GossipStage } from "../test/gossip-stage.ts";
import type { Listener } from "../test/gossip-stage.ts";

const never = (): Promise<never> => new Promise(() => {});
const codesOf = ({ troubles }: Listener) => troubles.map(({ code }) => code);
const namesOf = (prefix: string, length: number) => Array.from({ length }, (_, i) => prefix + i);

describe.each([
  { protocol: "plumtree" },
  { protocol: "pushpull", sampling: { viewSize: 6 } },
  { protocol: "plumtree", composition: { streamsOnly: true } },
  { protocol: "pushpull", sampling: { viewSize: 6 }, composition: { streamsOnly: true } },
] as const)("%j", (options) => {
  test("nodes that start together with discovery form one cluster, which hears a short job", () =>
    GossipStage.run({ ...options, seeds: [], discovery: "kubernetes" }, async (stage) => {
      const nodes = await Promise.all(namesOf("n", 12).map((name) => stage.start(name)));
      await stage.runJobs(1);
      await stage.cluster.until(() => nodes.every(({ got }) => got.size === 1), { within: "15s" });
      expect(nodes.flatMap(codesOf)).toEqual([]);
    }));

  test("join() merges two clusters whose views are full", () =>
    GossipStage.run(options, async (stage) => {
      const nodes = await stage.form(8);
      for (const name of namesOf("m", 8)) nodes.push(await stage.start(name, { seeds: ["m0"] }));
      await stage.cluster.sleep("10s");
      const { contacted } = await nodes[3]!.gossip.join("m3");
      expect(contacted).toEqual([nodes[11]!.gossip.address]);
      for (const node of nodes) await stage.publish(node);
      await stage.cluster.until(() => nodes.every(({ got }) => got.size === 16), { within: "15s" });
    }));

  test("a node without seeds that joins loads maps, hands over, and finds its peer after a restart", () =>
    GossipStage.run({ ...options, seeds: [] }, async (stage) => {
      const [a, b, c] = [await stage.start("a"), await stage.start("b"), await stage.start("c")];
      await a.gossip.map("flags").ready();
      await a.gossip.map("flags").set("dark", true);
      await Promise.all([b.gossip.ready(), c.gossip.ready()]);

      const joined = b.gossip.join(["a"]);
      await b.gossip.map("flags").ready();
      expect(b.gossip.map("flags").get("dark")).toBe(true);
      await joined;

      await stage.publish(c);
      await Promise.allSettled([c.gossip.join("a"), c.gossip.close()]);
      await stage.cluster.until(() => a.got.size === 1, { within: "5s" });

      await stage.cluster.kill("a");
      await stage.cluster.sleep("2m");
      const again = await stage.start("a");
      await stage.cluster.until(() => again.gossip.peers().length > 0);
    }));
});

test("a failed join() names each reason, and the node can still run alone", () =>
  GossipStage.run({ seeds: [] }, async (stage) => {
    await (await stage.start("gone")).gossip.close();
    const a = await stage.start("a");
    await expect(a.gossip.join(["a", "gone"])).rejects.toThrow(/^(?=.*is this node).*refused/u);
    await expect(a.gossip.join([])).rejects.toMatchObject({ code: "ERR_JOIN" });
    await expect(a.gossip.join(7 as never)).rejects.toMatchObject({ code: "ERR_OPTION" });
    await stage.publish(a, 2000);
    await a.gossip.close();
    expect(a.troubles).toEqual([]);
    await expect(a.gossip.join("gone")).rejects.toMatchObject({ code: "ERR_STATE" });
  }));

test("the only running instance becomes ready, and the second finds it among exited instances", () =>
  GossipStage.run({ seeds: [] }, async (stage) => {
    const discovery = namesOf("n", 40);
    for (const name of discovery) await (await stage.start(name)).gossip.close();
    const first = await stage.start("n0", { discovery });
    await first.gossip.map("flags").ready();
    const second = await stage.start("n1", { discovery });
    await second.gossip.ready();
    expect(second.gossip.peers()).toHaveLength(1);
    expect([first, second].flatMap(codesOf)).toEqual([]);
  }));

test("a node that cannot reach a listed instance is not ready", () =>
  GossipStage.run({ seeds: [], discovery: "dns:app" }, async (stage) => {
    await stage.start("a");
    const b = await stage.start("b", {}, (cluster) => cluster.partition(["a"], ["b"]));
    await stage.cluster.sleep("1m");
    expect([b.gossip.state, codesOf(b)[0]]).toEqual(["joining", "ERR_JOIN"]);
    stage.cluster.repair();
    await b.gossip.ready();
  }));

test.each([
  ["fails", () => Promise.reject(new Error("down"))],
  ["hangs", never],
  ["lists nonsense", () => ["a,b"]],
])("a provider that %s is reported, and so is the message that close() loses", (_, discovery) =>
  GossipStage.run({ seeds: [], discovery }, async (stage) => {
    const node = await stage.start("a");
    await stage.publish(node);
    await node.gossip.close();
    expect(codesOf(node)).toEqual(expect.arrayContaining(["ERR_DISCOVERY", "ERR_TIMEOUT"]));
    expect(node.gossip.stats().troubles).toMatchObject({ ERR_TIMEOUT: 1 });
  }),
);

test("a provider that lists nothing, and then hangs in withdraw, is reported both times", () =>
  GossipStage.run({ seeds: [] }, async (stage) => {
    const discovery = { name: "a typo", listsAll: true, find: () => [], withdraw: never };
    const node = await stage.start("a", { discovery });
    await node.gossip.ready();
    await stage.publish(node);
    await stage.cluster.sleep("100s");
    await node.gossip.close();
    expect(node.troubles.map(({ message }) => message)).toEqual([
      expect.stringContaining("lists nothing"),
      expect.stringContaining("has not removed"),
    ]);
  }));

test("a node of a large cluster asks its provider rarely, and for few instances", () =>
  GossipStage.run({}, async (stage) => {
    await stage.form(16);
    const discovery = vi.fn<Discovery["find"]>(() => namesOf("n", 16));
    await stage.start("late", { seeds: [], discovery });
    await stage.cluster.sleep("4m");
    expect(discovery.mock.calls).toMatchObject([[{ name: "late", enough: 16 }]]);
  }));

test("registries, unknown providers, and seeds together with discovery are refused", () => {
  const create = (options: Parameters<typeof createGossip>[0]) =>
    createGossip({ ...options, secret: false });
  for (const discovery of ["auto", "local", postgresDiscovery(never)])
    expect(() => create({ discovery })).toThrow("keeps no member list");
  expect(() => create({ discovery: "consul" })).toThrow("expected dns:NAME");
  expect(() => create({ discovery: "list:a", seeds: ["a"] })).toThrow("seeds: expected none");
});
