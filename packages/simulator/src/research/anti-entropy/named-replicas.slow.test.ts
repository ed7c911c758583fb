/** Keyed stores with named replicas in large crowds, and on whole nodes. */
import { expect, test } from "vitest";
import { AntiEntropy, keyedStores } from "../../../../hearsay/src/entry/anti-entropy.ts";
import type { AntiEntropyConfig } from "../../../../hearsay/src/entry/anti-entropy.ts";
import { text } from "../../../../hearsay/src/entry/codec.ts";
import { createGossip } from "../../../../hearsay/src/entry/gossip.ts";
import type {
  GossipNode,
  HearsayError,
  TenantContext,
} from "../../../../hearsay/src/entry/gossip.ts";
import { channel, NEVER } from "../../../../hearsay/src/entry/kernel.ts";
import type { Tenant } from "../../../../hearsay/src/entry/kernel.ts";
import { readRecording } from "../../../../hearsay/src/entry/recording.ts";
import { replayNode } from "../../../../hearsay/src/entry/runtime.ts";
import { VirtualCluster } from "../../programs/virtual-cluster.ts";
import { crowdOf, NO_RUMORS } from "./test/keyed-crowd.ts";
import type { Stores } from "./test/keyed-crowd.ts";

const RANGES = Array.from({ length: 64 }, (_, i) => `range-${i}`);
const LARGE = "x".repeat(5000);

function protocols() {
  const all = new Map<string, Stores>();
  const tenants = (context: TenantContext) => {
    const stores = new AntiEntropy({ ...context, make: keyedStores({ value: text }) });
    all.set(context.name, stores);
    return [stores];
  };
  return { tenants, of: (name: string) => all.get(name) as Stores };
}

const sizeOf = (stores: Stores) =>
  stores.stores.reduce((sum, name) => sum + (stores.store(name)?.size ?? 0), 0);

/** The mean time until a write to each store of node 0 has reached the store's other replicas. */
function meanMs(size: number, stores: number, config: Partial<AntiEntropyConfig>): number {
  const seeds = 8;
  let sum = 0;
  for (let seed = 1; seed <= seeds; seed++) {
    const { crowd, open } = crowdOf(size, config, seed);
    const others = (i: number) => [1 + ((2 * i) % (size - 1)), 1 + ((2 * i + 1) % (size - 1))];
    const all = Array.from({ length: stores }, (_, i) => open(`r${i}`, [0, ...others(i)]));
    for (const [first] of all) first.set("key", "value");
    for (let late = all; late.length > 0 && crowd.now < 60_000;) {
      crowd.run(10);
      sum += 10 * late.length;
      late = late.filter((replicas) => replicas.some((store) => store.size === 0));
    }
  }
  return sum / seeds / stores;
}

test.for([1, 256])("%i stores converge as fast among 200 members as among three", (stores) => {
  expect([meanMs(3, stores, {}), meanMs(200, stores, {})]).toEqual([10, 10]);
  const [few, many] = [meanMs(3, stores, NO_RUMORS), meanMs(200, stores, NO_RUMORS)];
  expect(few).toBeLessThan(1000);
  expect(many).toBeLessThan(1.2 * few);
});

test("member nodes find their replicas by name, also after a restart", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  const { tenants, of } = protocols();
  const replicas = ["n1", "n5", "n9"];
  const open = (name: string) => RANGES.map((range) => of(name).open(range, { replicas }));
  await cluster.run(async () => {
    await cluster.form(
      Array.from({ length: 12 }, (_, i) => `n${i}`),
      { tenants },
    );
    for (const range of replicas.map(open)[0] ?? []) range.set("key", LARGE);
    await cluster.until(() => replicas.every((name) => sizeOf(of(name)) === 64), { within: 500 });
    await cluster.node("n9").stop();
    expect(() => of("n9").open("range-0").set("key", "")).toThrow("has stopped");
    await cluster.sleep("1m");
    await cluster.restart("n9");
    open("n9");
    await cluster.until(() => sizeOf(of("n9")) === 64, { within: "3s" });
  });
});

test.for([
  ["plumtree", true],
  ["plumtree", false],
  ["pushpull", true],
  ["pushpull", false],
] as const)(
  "%s gossip nodes reach replicas outside their views (named: %s)",
  async ([protocol, isNamed]) => {
    await using cluster = new VirtualCluster({ seed: 1, globals: true });
    const { tenants, of } = protocols();
    await cluster.run(async () => {
      const nodes: GossipNode<Stores[]>[] = [];
      for (let i = 0; i < 40; i++) {
        const seeds = nodes.slice(0, 1).map(({ address }): string => address);
        const options = { ...(isNamed && { name: `n${i}` }), seeds, protocol, tenants };
        const node = await new Promise<GossipNode<Stores[]>>((resolve) => {
          cluster.spawn(`n${i}`, () => resolve(createGossip(options)));
        });
        await node.start();
        nodes.push(node);
      }
      const replicas = nodes.filter((_, i) => i % 13 === 12);
      expect(replicas[0]?.name).toBe(isNamed ? "n12" : replicas[0]?.address);
      const [a, b, c] = replicas.map(({ name }) => of(name)) as [Stores, Stores, Stores];
      expect(() => a.open("s", { replicas: ["n3"] })).toThrow("no member list");
      for (const range of RANGES) b.open(range, { replicas });
      for (const range of RANGES) a.open(range, { replicas }).set("large", LARGE);
      for (const range of RANGES) a.open(range).set("small", "");
      // Without sessions, a round opens at most `maxStreams` streams.
      await cluster.until(() => sizeOf(b) === 128, { within: isNamed ? "500ms" : "4s" });
      await cluster.sleep("1s");
      for (const range of RANGES) c.open(range, { replicas });
      await cluster.until(() => sizeOf(c) === 128, { within: isNamed ? "3s" : "4s" });
    });
  },
);

test("a protocol that writes from its handle gets an error, and changes nothing", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  const { tenants, of } = protocols();
  const codes: unknown[] = [];
  const writer: Tenant = {
    name: "writer",
    wire: { channel: channel("q"), messages: [] },
    deadline: NEVER,
    handle({ type }) {
      try {
        if (type === "command") of("a").open("s");
      } catch (error) {
        codes.push((error as HearsayError).code);
      }
    },
  };
  await cluster.run(async () => {
    await cluster.form(["a"], { tenants: (context) => [...tenants(context), writer] });
    cluster.node("a").command("writer", { type: "write" });
  });
  expect([codes, of("a").stores]).toEqual([["ERR_STATE"], []]);
});

test("a replay repeats the calls of a recorded node", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  const { tenants, of } = protocols();
  let tape = "";
  const sink = { begin: () => (tape = ""), write: (part: string) => (tape += part) };
  const replicas = ["a", "b"];
  await cluster.run(async () => {
    await cluster.form(["a"], { tenants, recording: { sink } });
    await cluster.form(["b"], { tenants, seeds: [cluster.node("a").address] });
    const [a, b] = [of("a").open("s", { replicas }), of("b").open("s", { replicas })];
    a.set("one", "1");
    a.apply(b.set("two", "2"));
    cluster.stepClock("a", "10s");
    a.delete("one");
    await cluster.sleep("3s");
    await cluster.node("a").stop();
  });
  const recorded = of("a").store("s")?.versions();
  const replayed = protocols();
  const { replayer } = replayNode(readRecording(tape), replayed.tenants);
  while (replayer.step() !== undefined);
  expect([replayer.differences, recorded?.length]).toEqual([0, 2]);
  expect(replayed.of("a").store("s")?.versions()).toEqual(recorded);
});
