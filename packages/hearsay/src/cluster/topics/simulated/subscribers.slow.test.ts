/** Where the messages of a topic go, what they cost, and what a subscriber learns of those that it misses. */
import { describe, expect, test } from "vitest";
import { sized } from "../../../../../../scripts/gate.mjs";
import type { Delivery, TopicOptions } from "../../../gossip/topic/api/topic-options.ts";
import type { HearsayNode } from "../../../node/node.ts";
import { watchTraffic } from "../../../../../simulator/src/test/watch-traffic.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

const named = (count: number) => Array.from({ length: count }, (_, i) => `n${i}`);
const upTo = (count: number) => Array.from({ length: count }, (_, i) => i);
const quiet = (node: HearsayNode) => void node.on("trouble", () => {});

function listen(node: HearsayNode, topic: string, options: TopicOptions<unknown> = {}) {
  const received = { values: [] as unknown[], missed: 0 };
  node.topic(topic, options).subscribe(({ value }) => received.values.push(value), {
    onMissed: ({ count }) => (received.missed += count),
  });
  return received;
}

const allReady = (nodes: readonly HearsayNode[], topic: string) =>
  Promise.all(nodes.map((node) => node.topic(topic).ready()));

/** Bytes on all connections from now on, by the indexes of their two machines. */
function meter() {
  const sent: number[][] = [];
  watchTraffic("segment", (from, to, bytes) => {
    const row = (sent[from] ??= []);
    row[to] = (row[to] ?? 0) + bytes;
  });
  return (counts: (from: number, to: number) => boolean = () => true) => {
    const chosen = sent.flatMap((row, from) => row.filter((_, to) => counts(from, to)));
    return chosen.reduce((sum, bytes) => sum + bytes, 0);
  };
}

describe("a message of 1 kB", () => {
  const text = "x".repeat(998);

  test.each([1, 3, 30])("for %i subscribers costs at most 1.3 copies each", async (count) => {
    const size = sized(count + 10, 150);
    const cluster = new VirtualCluster({ seed: count });
    await cluster.run(async () => {
      const nodes = await cluster.form(named(size));
      const subscribers = nodes.slice(1, 1 + count);
      const received = subscribers.map((node) => listen(node, "t"));
      // Those that only publish get nothing either.
      for (const node of nodes.slice(-3)) await node.topic("t").publish("first");
      await allReady(subscribers, "t");
      // Nodes exchange their whole member lists once more about 5 s after they have joined.
      await cluster.sleep("6s");
      const bytes = meter();
      for (let i = 0; i < 50; i++) {
        await nodes[0]!.topic("t").publish(text);
        await cluster.sleep(20);
      }
      expect(received.map(({ values }) => values.length)).toEqual(received.map(() => 53));
      const theirs = bytes((from, to) => from <= count && to <= count);
      expect(theirs).toBeLessThan(1.3 * count * 50 * 1000);
      // What the others get is the members' own traffic.
      const others = bytes((_, to) => to > count);
      expect(others / (size - count - 1)).toBeLessThan(1000);
    });
  });

  test.each([
    ["zone", {}, 1],
    ["rack", { zoneTag: "rack" }, 1],
    ["zone", { zoneTag: false }, 0],
  ] as const)("with the tag %s and %o enters another zone once: %i", async (tag, more, isOnce) => {
    const cluster = new VirtualCluster({ seed: 2 });
    await cluster.run(async () => {
      const options = (name: string) => ({ ...more, tags: { [tag]: `${+name.slice(1) % 3}` } });
      const nodes = await cluster.form(named(24), options);
      const received = nodes.map((node) => listen(node, "t"));
      await allReady(nodes, "t");
      await cluster.sleep("3s");
      const bytes = meter();
      for (const node of nodes) await node.topic("t").publish(text.repeat(10));
      await cluster.sleep("1s");
      expect(received.map(({ values }) => values.length)).toEqual(received.map(() => 24));
      const crossings = bytes((from, to) => from % 3 !== to % 3) / (24 * 2 * 10_000);
      if (isOnce) expect(crossings).toBeLessThan(1.2);
      else expect(crossings).toBeGreaterThan(3);
    });
  });
});

describe("a subscriber behind a partition", () => {
  async function behind(
    count: number,
    value: (i: number) => unknown,
    options: TopicOptions<unknown>,
  ) {
    const cluster = new VirtualCluster({ seed: 1 });
    return cluster.run(async () => {
      const [a, b, c] = await cluster.form(["a", "b", "c"], {}, quiet);
      listen(b, "t");
      const received = listen(c, "t", options);
      await allReady([b, c], "t");
      cluster.partition([a, b], [c]);
      await cluster.sleep("40s");
      for (let i = 0; i < count; i++) await a.topic("t", options).publish(value(i));
      await cluster.sleep("30s");
      cluster.repair();
      await cluster.until(() => received.values.length + received.missed > 0, { within: "2m" });
      const since = cluster.now();
      await cluster.until(() => received.values.length + received.missed >= count);
      const tookMs = cluster.now() - since;
      await cluster.sleep("20s");
      return { ...received, tookMs };
    });
  }

  test("gets all that the log keeps, in order", async () => {
    const { values, missed } = await behind(10_000, (i) => i, {});
    expect(missed).toBe(0);
    expect(values).toEqual(upTo(10_000));
  });

  test("gets large messages at the speed of the link", async () => {
    const { values, tookMs } = await behind(200, () => "x".repeat(50_000), {});
    expect(values).toHaveLength(200);
    expect(tookMs).toBeLessThan(500);
  });

  test("is told of the rest", async () => {
    const { values, missed } = await behind(20_000, (i) => i, {});
    expect(values.length).toBeGreaterThanOrEqual(16_384);
    expect(values).toEqual(upTo(20_000).slice(missed));
  });

  test.each(["flood", "rumor", "mail"] as Delivery[])("is told what %s lost", async (delivery) => {
    const { values, missed } = await behind(20, (i) => i, { delivery });
    expect(missed).toBeGreaterThan(0);
    expect(values.length + missed).toBe(20);
  });
});

test("a loss reaches iterators, the event, and as trouble those that do not ask", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  await cluster.run(async () => {
    const [a, b] = await cluster.form(["a", "b"], { topics: { repair: { maxCount: 1 } } });
    const reported: unknown[] = [];
    b.on("skipped", ({ topic, origin, from, to, count }) =>
      reported.push([topic, origin, from, to, count]),
    );
    b.on("trouble", ({ error }) => reported.push((error as { code?: string }).code));
    b.topic("t").subscribe(() => {});
    const messages = b.topic("t").messages();
    await b.topic("t").ready();
    cluster.partition([a], [b]);
    await cluster.sleep("40s");
    // The topic is closed, and another one has taken its place in the log.
    await a.topic("t").publish(1);
    await a.topic("t").publish(2);
    await a.topic("t").close();
    await a.topic("other").publish(3);
    await cluster.sleep(1);
    reported.length = 0;
    cluster.repair();
    const missed = { type: "missed", count: 2, topic: "t", origin: "a" };
    expect((await messages.next()).value).toEqual(missed);
    expect(reported).toEqual(["ERR_MISSED", ["t", "a", 1, 2, 2]]);
    expect(() => b.topic("t").subscribe(() => {}, { onMised: () => {} } as object)).toThrow(
      /did you mean onMissed/u,
    );
  });
});

test.each(["flood", "rumor", "mail"] as Delivery[])(
  "%s reports no loss that is none",
  async (delivery) => {
    const cluster = new VirtualCluster({ seed: 1 });
    await cluster.run(async () => {
      const [a, b] = await cluster.form(["a", "b"]);
      const received = listen(b, "t");
      await a.topic("t", { delivery }).ready();
      for (const i of upTo(30)) await a.topic("t").publish(i);
      await cluster.sleep("20s");
      expect([received.values.length, received.missed]).toEqual([30, 0]);
    });
  },
);

test("a relay that pauses for a second at 4,000 messages a second costs nobody a message", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  await cluster.run(async () => {
    const [publisher, ...nodes] = await cluster.form(named(20), {}, quiet);
    const lags = nodes.map(() => [] as number[]);
    const relays = new Set<string>();
    for (const [i, node] of nodes.entries()) {
      node.topic<number>("t").subscribe(({ value }) => lags[i]!.push(cluster.now() - value));
    }
    await allReady(nodes, "t");
    const bytes = meter();
    for (let ms = 0; ms < 2000; ms += 10) {
      if (ms === 300) {
        const sent = nodes.map((_, i) => bytes((from) => from === i + 1));
        const busiest = nodes[sent.indexOf(Math.max(...sent))]!;
        relays.add(busiest.name);
        cluster.pause(busiest, "1s");
      }
      for (let i = 0; i < 40; i++) await publisher!.topic("t").publish(cluster.now());
      await cluster.sleep(10);
    }
    await cluster.sleep(100);
    expect(lags.map(({ length }) => length)).toEqual(nodes.map(() => 8000));
    const healthy = lags.filter((_, i) => !relays.has(nodes[i]!.name)).flat();
    const worst = healthy.reduce((max, ms) => Math.max(max, ms));
    expect(worst).toBeGreaterThan(200);
    expect(worst).toBeLessThan(500);
    // The detour has ended.
    const later = meter();
    await publisher!.topic("t").publish("x".repeat(100_000) as never);
    await cluster.sleep(100);
    expect(Math.round(later() / 100_000)).toBe(19);
  });
});

test("history comes from a publisher that does not subscribe, and from subscribers when it is gone", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  await cluster.run(async () => {
    const [a, b, c] = await cluster.form(["a", "b", "c"]);
    for (const i of upTo(3)) await a.topic("t").publish(i);
    await cluster.sleep("1m");
    const first = listen(b, "t");
    await cluster.sleep(100);
    await a.close();
    const second = listen(c, "t");
    await cluster.sleep("1s");
    expect([first.values, second.values]).toEqual([upTo(3), upTo(3)]);
    // Opened again, a topic goes on where it stood.
    await c.topic("t").close();
    await b.topic("t").publish(3);
    await cluster.sleep("1s");
    const again = listen(c, "t");
    await cluster.sleep("1s");
    expect(again.values).toEqual([3]);
  });
});

test("a subscriber that has just joined misses nothing of a script that ends at once", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  await cluster.run(async () => {
    const nodes = await cluster.form(named(20));
    for (const [i, script] of nodes.slice(10).entries()) {
      const node = await cluster.launch({ name: `new ${i}`, seeds: ["n0"] });
      const received = listen(node, `t${i}`, { history: false });
      await node.topic(`t${i}`).ready();
      void script.topic(`t${i}`).publish(i);
      await script.close();
      expect(received.values).toEqual([i]);
    }
  });
});

test("topics that are opened and closed at 1,000 a second work from ready on", async () => {
  const [count, seconds] = [sized(2000, 100_000), sized(1, 20)];
  const cluster = new VirtualCluster({ seed: 1 });
  await cluster.run(async () => {
    const nodes = await cluster.form(named(5));
    const at = (i: number) => nodes[i % nodes.length]!;
    for (const i of upTo(count)) at(i).topic(`room ${i}`);
    await cluster.sleep("1s");
    let received = 0;
    let slowestMs = 0;
    const visit = async (i: number) => {
      const [name, since] = [`room ${count + i}`, cluster.now()];
      at(i)
        .topic(name)
        .subscribe(() => received++);
      await at(i).topic(name).ready();
      slowestMs = Math.max(slowestMs, cluster.now() - since);
      await at(i + 1)
        .topic(name)
        .publish(i);
      await Promise.all([
        at(i + 1)
          .topic(name)
          .close(),
        at(i).topic(`room ${i}`).close(),
      ]);
    };
    const visits = [];
    for (const i of upTo(1000 * seconds)) {
      visits.push(visit(i));
      await cluster.sleep(1);
    }
    await Promise.all(visits);
    expect(received).toBe(1000 * seconds);
    expect(slowestMs).toBeLessThan(200);
  });
});
