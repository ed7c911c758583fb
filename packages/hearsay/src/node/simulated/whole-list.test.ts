/** A newcomer is ready only with the whole member list, whichever seed answers first. */
import { expect, test } from "vitest";
import { VirtualCluster } from "../../../../simulator/src/index.ts";
import type { Incarnation } from "../../core/kernel/index.ts";
import { StateWriter } from "../../gossip/swim/exchange/state-stream.ts";
import { HearsayNode } from "../node.ts";
import { resolveNodeOptions } from "../options/resolve-options.ts";
import { ReplayingPeer } from "../test/replaying-peer.ts";

/** The state of a seed at 10.0.0.1 that knows this many members. */
function stateOf(size: number): Uint8Array {
  const rows = Array.from({ length: size }, (_, i) => {
    const addr = i === 0 ? Uint8Array.of(10, 0, 0, 1) : Uint8Array.of(10, 1, i >> 8, i);
    const [incarnation, versions] = [1 as Incarnation, Uint8Array.of(1, 5, 2, 2, 5, 4)];
    const claim = { node: `m${i}`, addr, port: 7946, meta: undefined, versions, incarnation };
    return { aliveClaim: { type: "alive", ...claim }, incarnation, state: "alive" } as const;
  });
  return new StateWriter(rows, size, true).next().encode();
}

test("a newcomer knows all of 2,000 members when it becomes ready", async () => {
  const seed = new ReplayingPeer(stateOf(2000));
  const cluster = new VirtualCluster({
    makeNode(options, ports) {
      if (options.name !== "seed") return undefined;
      const transport: typeof ports.transport = (...where) =>
        seed.takeOver(ports.transport(...where));
      return new HearsayNode(resolveNodeOptions(options), { ...ports, transport });
    },
  });
  await cluster.run(async () => {
    await cluster.launch({ name: "seed" });
    const node = cluster.createNode({ name: "newcomer", seeds: ["seed"] });
    let known = 0;
    node.on("ready", () => (known = node.members().length));
    await node.start();
    await node.ready();
    expect(known).toBe(2001);
  });
});

test.for([1, 2, 3, 4])(
  "a seed that knows no member yet does not make a newcomer, its map or its topic ready: seed %i",
  async (seed) => {
    const cluster = new VirtualCluster({ seed, network: { latencyMs: [100, 150] } });
    await cluster.run(async () => {
      const [a, b] = await cluster.form(["a", "b", "c"]);
      await a.map("flags").set("dark", true);
      await cluster.launch({ name: "restarted", seeds: [] });
      const node = cluster.createNode({ name: "newcomer", seeds: ["restarted", "a"] });
      const got: unknown[] = [];
      const [map, topic] = [node.map("flags"), node.topic("news")];
      topic.subscribe(({ value }) => got.push(value));
      await node.start();
      const members = () => node.members().length;
      const whenReady = [node.ready().then(members), map.ready().then(() => map.size)];
      await topic.ready();
      expect([members(), ...(await Promise.all(whenReady))]).toEqual([5, 5, 1]);
      await b.topic("news").publish("hello");
      await cluster.until(() => got.length > 0);
    });
  },
);

test.for([1, 2, 3, 4])(
  "one silent seed of three delays a newcomer by less than a second: seed %i",
  async (seed) => {
    const cluster = new VirtualCluster({ seed });
    await cluster.run(async () => {
      await cluster.form(["a", "b"]);
      await cluster.sleep("15s");
      await cluster.launch({ name: "silent", seeds: [] });
      const node = cluster.createNode({ name: "newcomer", seeds: ["silent", "a", "b"] });
      cluster.partition(["silent"], ["a", "b", "newcomer"]);
      const began = cluster.now();
      await node.start();
      expect(await node.ready()).toBe("joined");
      expect(cluster.now() - began).toBeLessThan(1000);
    });
  },
);

test.for([1, 2, 3])(
  "two restarted seeds do not make a newcomer ready while the third is paused: seed %i",
  async (seed) => {
    const cluster = new VirtualCluster({ seed });
    await cluster.run(async () => {
      const [old] = await cluster.form(["old"]);
      await old.map("flags").set("dark", true);
      await cluster.sleep("15s");
      await cluster.launch({ name: "a", seeds: [] });
      await (await cluster.launch({ name: "b", seeds: ["a"] })).ready();
      cluster.pause(old);
      cluster.setTimeout(() => cluster.resume(old), 1500);
      const node = await cluster.launch({ name: "newcomer", seeds: ["a", "b", "old"] });
      await node.map("flags").ready();
      expect(node.map("flags").get("dark")).toBe(true);
    });
  },
);

test("a silent seed does not delay nodes for 10 s that start just before the other seeds", async () => {
  const cluster = new VirtualCluster({ seed: 3, network: { latencyMs: [1, 1] } });
  await cluster.run(async () => {
    await cluster.launch({ name: "silent" });
    const names = ["x", "y", "z", "a", "b"];
    const nodes = names.map((name) => cluster.createNode({ name, seeds: ["silent", "a", "b"] }));
    cluster.partition(["silent"], names);
    const starts = nodes.map(async (node, i) => {
      if (i >= 3) await cluster.sleep(50);
      await node.start();
      await node.ready();
    });
    await Promise.all(starts);
    expect(cluster.now()).toBeLessThan(2500);
  });
});

test("a newcomer exchanges its list with one of three seeds, and each seed gets its share", async () => {
  const cluster = new VirtualCluster({ seed: 1, network: { latencyMs: [1, 2] } });
  await cluster.run(async () => {
    // In a cluster of up to ten, a newcomer then makes itself known to each member.
    const seeds = (await cluster.form([..."abcdefghijk"])).slice(0, 3);
    // The members' own joins are followed by a few exchanges.
    await cluster.sleep("10s");
    const asked = new Set<string>();
    for (let i = 0; i < 12; i++) {
      const name = `n${i}`;
      const exchanges: string[] = [];
      for (const seed of seeds) {
        seed.on("join", ({ reason, member }) => {
          const isExchange = reason.type === "heardAlive" && reason.from.via === "pushPull";
          if (isExchange && member.name === name) exchanges.push(seed.name);
        });
      }
      await (await cluster.launch({ name, seeds: ["a", "b", "c"] })).ready();
      await cluster.sleep(10);
      expect(exchanges).toHaveLength(1);
      asked.add(exchanges[0]!);
    }
    expect(asked.size).toBe(3);
  });
});
