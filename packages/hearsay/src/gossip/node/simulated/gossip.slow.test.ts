/** `createGossip`, as an application uses it, in virtual time. */
import { describe, expect, test } from "vitest";
import { sized } from "../../../../../../scripts/gate.mjs";
import { bytesEncoding, createGossip } from "../../../entry/gossip.ts";
import type { GossipOptions, HearsayError } from "../../../entry/gossip.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

const SECRET = "q8Zr1xKp0Vb7Lm3Tn5Ws9Yc2Hd4Fg6Ja";
const LIMIT = (1 << 20) - 512;

async function launch(cluster: VirtualCluster, name: string, options: GossipOptions<[]> = {}) {
  const gossip = cluster.createGossip({ name, seeds: ["n0"], ...options });
  const news = gossip.topic<number>("news");
  const got: number[] = [];
  const troubles: HearsayError[] = [];
  news.subscribe(({ value }) => got.push(value));
  gossip.on("trouble", ({ error }) => troubles.push(error));
  await gossip.start();
  return { name, gossip, news, got, troubles };
}

type Launched = Awaited<ReturnType<typeof launch>>;

async function form(cluster: VirtualCluster, size: number, options: GossipOptions<[]> = {}) {
  const nodes: Launched[] = [];
  for (let i = 0; i < size; i++) nodes.push(await launch(cluster, `n${i}`, options));
  await Promise.all(nodes.map(({ gossip }) => gossip.ready()));
  return nodes as [Launched, Launched, ...Launched[]];
}

function simulated(program: (cluster: VirtualCluster) => Promise<void>): () => Promise<void> {
  return () => {
    const cluster = new VirtualCluster();
    return cluster.run(() => program(cluster), { within: sized(600_000, 3_600_000) });
  };
}

describe.each(["plumtree", "push", "pull", "pushpull"] as const)("%s", (protocol) => {
  test(
    "a node that starts, publishes and closes, three times in a row, loses nothing",
    simulated(async (cluster) => {
      const nodes = await form(cluster, 4, { protocol, secret: SECRET });
      for (const value of [1, 2, 3]) {
        const { gossip, news, troubles } = await launch(cluster, "p", { protocol, secret: SECRET });
        await news.publish(value);
        await gossip.close();
        expect(troubles).toEqual([]);
        cluster.stepClock("p", "-1h");
      }
      await cluster.sleep("15s");
      for (const { got } of nodes) expect(got.toSorted()).toEqual([1, 2, 3]);
    }),
  );

  test(
    "payloads up to the limit arrive, and a larger one is refused",
    simulated(async (cluster) => {
      const [a, b] = await form(cluster, 2, { protocol });
      const sizes: number[] = [];
      a.gossip
        .topic("bytes", { encoding: bytesEncoding })
        .subscribe(({ value }) => sizes.push(value.length));
      const topic = b.gossip.topic("bytes", { encoding: bytesEncoding });
      for (const size of [0, 2048, LIMIT]) await topic.publish(new Uint8Array(size));
      await expect(topic.publish(new Uint8Array(LIMIT + 1))).rejects.toMatchObject({
        code: "ERR_MESSAGE_TOO_LARGE",
      });
      await b.gossip.close();
      expect(sizes.toSorted((x, y) => x - y)).toEqual([0, 2048, LIMIT]);
    }),
  );

  test(
    "a seed that starts later gets more messages than the log holds",
    simulated(async (cluster) => {
      const options = { protocol, repair: { maxCount: 64 } };
      const early = await launch(cluster, "early", options);
      const published = Promise.all(Array.from({ length: 150 }, (_, i) => early.news.publish(i)));
      await cluster.sleep("20s");
      expect(early.troubles).toMatchObject([{ code: "ERR_JOIN" }]);
      const seed = await launch(cluster, "n0", options);
      await published;
      await early.gossip.close();
      expect(seed.got).toHaveLength(150);
    }),
  );

  test(
    "both sides of a long partition get each other's messages",
    simulated(async (cluster) => {
      const nodes = await form(cluster, sized(4, 16), { protocol });
      await cluster.sleep("5s");
      cluster.partition(...[0, 1].map((side) => nodes.filter((_, i) => i % 2 === side)));
      await nodes[0].news.publish(0);
      await nodes[1].news.publish(1);
      await cluster.sleep(sized(90_000, 1_800_000));
      expect(nodes[0].got).toEqual([0]);
      cluster.repair();
      await cluster.until(() => nodes.every(({ got }) => got.length === 2));
    }),
  );
});

test(
  "20 publishers reach every node, also after a third has crashed, with bounded views",
  { timeout: 900_000 },
  simulated(async (cluster) => {
    const all = await form(cluster, sized(60, 1000));
    const publish = async (nodes: Launched[], from: number): Promise<void> => {
      for (const [i, { news }] of nodes.slice(-20).entries()) await news.publish(from + i);
      await cluster.until(() => nodes.every(({ got }) => got.length >= from + 20));
      for (const { got } of nodes) expect(new Set(got).size).toBe(got.length);
    };
    await publish(all, 0);
    await cluster.sleep("10s");
    for (const node of all.filter((_, i) => i % 3 === 0)) await cluster.kill(node);
    const survivors = all.filter((_, i) => i % 3 !== 0);
    await publish(survivors, 20);
    await cluster.sleep("15s");
    const stats = survivors.map(({ gossip }) => gossip.stats());
    expect(Math.max(...stats.map(({ links }) => links))).toBeLessThanOrEqual(10);
    expect(Math.max(...stats.map(({ knownPeers }) => knownPeers))).toBeLessThanOrEqual(40);
  }),
);

test.each([
  [{ hyparview: { activeSize: 5, passiveSize: 3 } }, 5 + 3],
  // Rumors also keep the senders of the last 64 datagrams.
  [{ protocol: "push", sampling: { viewSize: 6 } }, 6 + 64],
] as const)("nodes that come and go do not accumulate: %j", (options, limit) =>
  simulated(async (cluster) => {
    const [seed] = await form(cluster, 2, options);
    for (let i = 0; i < limit + 10; i++) {
      const { gossip, news } = await launch(cluster, `p${i}`, options);
      await news.publish(i);
      await gossip.close();
    }
    await cluster.sleep("30s");
    expect(seed.got).toHaveLength(limit + 10);
    expect(seed.gossip.stats().knownPeers).toBeLessThanOrEqual(limit);
    expect(seed.gossip.stats().streams).toBeLessThanOrEqual(2);
  })(),
);

test(
  "a seed function is called again after it fails, and after its answer changes",
  simulated(async (cluster) => {
    const [a, b] = [await launch(cluster, "n0"), await launch(cluster, "b", { seeds: [] })];
    let listed: string[] | undefined;
    const c = await launch(cluster, "c", {
      seeds: async () => listed ?? Promise.reject(new Error("registry is down")),
    });
    await cluster.until(() => c.troubles.length > 0);
    expect(c.troubles[0]?.message).toContain("registry is down");
    listed = ["c", "n0"];
    await c.gossip.ready();
    listed = ["b"];
    await a.news.publish(1);
    await cluster.until(() => b.got.length === 1, { within: "2m" });
  }),
);

test.each([
  [{ secret: `x${SECRET}` }, /secret/],
  [{ secret: SECRET, protocol: "push" }, /another protocol/],
] as const)("a node with other settings is told why it cannot join: %j", (options, reason) =>
  simulated(async (cluster) => {
    const seed = await launch(cluster, "n0", { secret: SECRET });
    const { gossip, news, troubles } = await launch(cluster, "other", options);
    await news.publish(1);
    await gossip.close();
    expect(troubles.find(({ code }) => code === "ERR_JOIN")?.message).toMatch(reason);
    expect(troubles.at(-1)?.code).toBe("ERR_TIMEOUT");
    expect(seed.got).toEqual([]);
  })(),
);

test(
  "close() reports messages behind a partition, but does not wait for peers that have exited",
  simulated(async (cluster) => {
    const [a, b] = await form(cluster, 2);
    cluster.partition([a], [b]);
    await b.news.publish(1);
    await cluster.sleep("20s");
    await b.gossip.close();
    expect(b.troubles.at(-1)?.code).toBe("ERR_TIMEOUT");
    cluster.repair();
    const c = await launch(cluster, "c");
    await c.gossip.ready();
    await c.news.publish(2);
    await a.gossip.close();
    await c.gossip.close();
    expect(c.troubles).toEqual([]);
  }),
);

test(
  "close() names both its maps and its messages if no peer confirms either",
  simulated(async (cluster) => {
    const [a, b] = await form(cluster, 2);
    cluster.partition([a], [b]);
    await b.gossip.map("flags").set("k", 1);
    await b.news.publish(1);
    await b.gossip.close();
    expect(b.troubles.at(-1)?.message).toMatch(/this node's maps.*the messages that/);
  }),
);

test.each(["push", "pull", "pushpull"] as const)(
  "with %s, a datagram for its earlier run does not let a node without peers close silently",
  async (protocol) => {
    for (let ms = 100; ms <= 2000; ms += 100) {
      await simulated(async (cluster) => {
        const [seed, stays, first] = await form(cluster, 3, { protocol });
        await cluster.sleep("10s");
        await Promise.all([seed.gossip.close(), first!.gossip.close()]);
        const second = await launch(cluster, "n2", { protocol });
        await cluster.sleep(ms);
        await second.news.publish(1);
        await second.gossip.close();
        await cluster.sleep("5s");
        const isReported = second.troubles.some(({ code }) => code === "ERR_TIMEOUT");
        expect(isReported || stays.got.includes(1), `closed after ${ms} ms`).toBe(true);
      })();
    }
  },
);

test(
  "messages that have left every log are reported as missed",
  simulated(async (cluster) => {
    const [a, b, ...others] = await form(cluster, 3, { repair: { maxCount: 16 } });
    await cluster.sleep("5s");
    cluster.partition([a, ...others], [b]);
    await cluster.sleep("20s");
    for (let i = 0; i < 50; i++) await a.news.publish(i);
    cluster.repair();
    await cluster.sleep("90s");
    expect(b.troubles.at(-1)?.code).toBe("ERR_MISSED");
    expect(b.gossip.stats().missed).toBe(50 - b.got.length);
    const late = await launch(cluster, "late");
    await cluster.sleep("70s");
    expect(late.gossip.stats()).toMatchObject({ delivered: 16, missed: 0 });
  }),
);

test.each(["plumtree", "push"] as const)(
  "with history off, %s skips earlier messages",
  (protocol) =>
    simulated(async (cluster) => {
      const seed = await launch(cluster, "n0", { protocol });
      await seed.gossip.topic("live").publish("old");
      await cluster.sleep("20s");
      const { gossip } = await launch(cluster, "late", { protocol });
      const got: unknown[] = [];
      gossip
        .topic("live", { history: false })
        .subscribe(({ value, origin }) => got.push([origin, value]));
      await cluster.sleep("1s");
      await seed.gossip.topic("live").publish("new");
      await cluster.until(() => gossip.stats().delivered === 2);
      expect(got).toEqual([["n0", "new"]]);
    })(),
);

test("a program runs unchanged in a spawned process", async () => {
  const cluster = new VirtualCluster({ globals: true });
  const got: string[] = [];
  cluster.spawn("a", async () => {
    const gossip = createGossip({ bind: "127.0.0.1:9000", seeds: ["127.0.0.1:9001"] });
    await gossip.start();
    await gossip.topic<string>("news").publish("hello");
    await gossip.close();
  });
  cluster.spawn("b", async () => {
    const gossip = createGossip({ bind: "127.0.0.1:9001" });
    gossip.topic<string>("news").subscribe(({ origin, value }) => got.push(origin, value));
    await gossip.start();
  });
  await cluster.sleep("5s").finally(() => cluster.close());
  expect(got).toEqual(["127.0.0.1:9000", "hello"]);
});

test(
  "a node without peers refuses messages instead of waiting for ever",
  simulated(async (cluster) => {
    const { news } = await launch(cluster, "alone", { repair: { maxCount: 4 } });
    await news.publish(1);
    await expect(news.publish(2)).rejects.toMatchObject({ code: "ERR_QUEUE_FULL" });
  }),
);

test(
  "the only seed restarts, publishes and closes without a loss",
  simulated(async (cluster) => {
    const [seed, other] = await form(cluster, 3);
    await cluster.sleep("5s");
    await cluster.kill(seed);
    const { gossip, news } = await launch(cluster, "n0");
    await news.publish(1);
    await gossip.close();
    await cluster.until(() => other.got.length === 1);
  }),
);

test(
  "nodes that close together do not wait for each other",
  simulated(async (cluster) => {
    const [a, b] = [await launch(cluster, "n0"), await launch(cluster, "b")];
    await b.news.publish(1);
    await cluster.until(() => a.got.length === 1);
    await Promise.all([a.gossip.close(), b.gossip.close()]);
    expect(b.troubles).toEqual([]);
  }),
);

test(
  "concurrent bursts of rumors arrive, and do not look new to a later node",
  simulated(async (cluster) => {
    const count = sized(100, 1500);
    const nodes = await form(cluster, 6, { protocol: "push" });
    await Promise.all(
      nodes.map(async ({ gossip }) => {
        for (let i = 0; i < count; i++) await gossip.topic("live").publish(i);
      }),
    );
    await cluster.sleep("30s");
    for (const { gossip } of nodes) expect(gossip.stats().delivered).toBe(6 * count);
    const { gossip } = await launch(cluster, "late", { protocol: "push" });
    const live = gossip.topic("live", { history: false });
    await cluster.sleep("15s");
    expect(live.view().delivered).toBe(0);
  }),
);
