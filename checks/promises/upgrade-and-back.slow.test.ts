/** A cluster of each kind upgrades node by node from the previous release, and then rolls back. */
import type { HearsayNode } from "hearsay";
import { GossipNode } from "hearsay/gossip";
import { VirtualCluster } from "hearsay/sim";
import type { MakeNode } from "hearsay/sim";
import { describe, expect, test } from "vitest";
import { seeds } from "../../scripts/gate.mjs";
import { previousGossip, previousNodes } from "./simulated.mjs";

const makeOld = await previousNodes();
const { GossipNode: OldGossipNode } = await previousGossip();
const NAMES = ["a", "b", "c"];

/** Chooses the version of each node that starts. */
type Maker = (isOld: () => boolean) => MakeNode;

/**
 * Replaces every node by today's version, and then by the previous release. After each replacement,
 * every node publishes and writes, and must have all messages and all keys.
 */
async function upgradeAndBack(
  seed: number,
  maker: Maker,
  use: (node: HearsayNode) => Promise<unknown> = async () => {},
): Promise<void> {
  let isOld = true;
  const makeNode = maker(() => isOld);
  const cluster = new VirtualCluster({ seed, network: { latencyMs: [1, 10] }, makeNode });
  const nodes = new Map<string, { node: HearsayNode; heard: string[] }>();
  const troubles: string[] = [];
  const start = async (name: string): Promise<void> => {
    const node = cluster.createNode({ name, seeds: NAMES, maps: { snapshots: "data" } });
    const heard: string[] = [];
    nodes.set(name, { node, heard });
    node.on("trouble", ({ error }) => troubles.push(`${name}: ${error.message}`));
    node.topic<string>("news").subscribe(({ value }) => heard.push(value));
    await node.start();
    await Promise.all([node.map("m").ready(), node.topic("news").ready()]);
  };
  const keys: string[] = [];
  const exchange = async (): Promise<void> => {
    const first = keys.length;
    for (const { node } of nodes.values()) {
      const key = `key ${keys.length}`;
      keys.push(key);
      await node.topic("news").publish(key);
      await node.map("m").set(key, true);
      await use(node);
    }
    await cluster.sleep("10s");
    for (const [name, { node, heard }] of nodes) {
      expect([...node.map("m").keys()].toSorted(), name).toEqual(keys.toSorted());
      expect(heard, name).toEqual(expect.arrayContaining(keys.slice(first)));
      expect(new Set(heard).size, `${name} gets no message twice`).toBe(heard.length);
    }
  };
  await cluster.run(async () => {
    await Promise.all(NAMES.map(start));
    await exchange();
    for (isOld of [false, true]) {
      for (const [name, { node }] of nodes) {
        await node.close();
        await start(name);
        await exchange();
      }
    }
  });
  expect(troubles).toEqual([]);
}

describe.each(seeds(1, 10))("seed %i", (seed) => {
  test("a cluster of createNode upgrades and rolls back", async () => {
    const numbers: number[] = [];
    await upgradeAndBack(
      seed,
      (isOld) => (options, ports) => (isOld() ? makeOld(options, ports) : undefined),
      async (node) => numbers.push(await node.map<number>("ids", { policy: "majority" }).add("id")),
    );
    expect(numbers).toEqual(numbers.map((_, i) => i + 1));
  });

  test.each(["plumtree", "push", "pull", "pushpull"] as const)(
    "a cluster of createGossip upgrades and rolls back, with %s",
    (protocol) =>
      upgradeAndBack(seed, (isOld) => ({ name }, ports) => {
        const options = { name, seeds: NAMES, protocol };
        // Both kinds of node have the methods that this test calls.
        return new (isOld() ? OldGossipNode : GossipNode)(options, ports) as never;
      }),
  );
});
