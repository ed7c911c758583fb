/** Topics as programs use them, in virtual time. */
import { describe, expect, test } from "vitest";
import type { HearsayNode } from "../../../node/node.ts";
import type { Delivery } from "../../../gossip/topic/api/topic-options.ts";
import type { Topic } from "../../../gossip/topic/api/topic.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

interface Received {
  readonly at: string;
  readonly origin: string;
  readonly sentAt: number;
  readonly ms: number;
}

/** Opens `topic` at each node, and notes what comes there and how long it took. */
function listen(
  cluster: VirtualCluster,
  nodes: readonly HearsayNode[],
  topic: string,
  received: Received[] = [],
): Received[] {
  for (const node of nodes) {
    node.topic<number>(topic).subscribe(({ value, origin }) => {
      received.push({ at: node.name, origin, sentAt: value, ms: cluster.now() - value });
    });
  }
  return received;
}

test.each(["tree", "flood", "rumor", "mail"] as Delivery[])(
  "a script that joins, publishes by %s and leaves at once is heard by all",
  async (delivery) => {
    const cluster = new VirtualCluster({ seed: 3 });
    await cluster.run(async () => {
      const nodes = await cluster.form(["a", "b", "c", "d"]);
      const received = listen(cluster, nodes, "t");
      await cluster.sleep("3s");
      const script = cluster.createNode({ name: "script" });
      await script.start();
      await script.join("a");
      await script.topic<number>("t", { delivery }).publish(cluster.now());
      await script.leave();
      await script.stop();
      await cluster.sleep("2s");
      expect(received.map(({ at }) => at).toSorted()).toEqual(["a", "b", "c", "d"]);
    });
  },
);

test("a node that leaves faster than a cycle of rumors sends its rumor first", async () => {
  const cluster = new VirtualCluster({ seed: 3 });
  await cluster.run(async () => {
    const received = listen(cluster, await cluster.form(["a", "b"]), "t");
    const topics = { rumor: { intervalMs: 800 } };
    const script = await cluster.launch({ name: "script", topics });
    await script.join("a");
    await script.topic<number>("t", { delivery: "rumor" }).publish(cluster.now());
    await script.leave();
    await script.stop();
    await cluster.until(() => received.length === 2, { within: "5s" });
  });
});

test("a node that closes sends each rumor of a burst, one packet in each cycle", async () => {
  const cluster = new VirtualCluster({ seed: 3 });
  await cluster.run(async () => {
    const [script, other] = await cluster.form(["script", "other"]);
    let received = 0;
    other.topic("t").subscribe(() => received++);
    const topic = script.topic("t", { delivery: "rumor" });
    for (let i = 0; i < 10; i++) await topic.publish("x".repeat(900));
    await script.close();
    expect(received).toBe(10);
  });
});

test("a node that stops right after it has published sends what it has published first", async () => {
  const cluster = new VirtualCluster({ seed: 5 });
  await cluster.run(async () => {
    const nodes = await cluster.form(["a", "b", "c"]);
    const received = listen(cluster, nodes, "t");
    const script = cluster.createNode({ name: "script" });
    await script.start();
    await script.join("a");
    void script.topic<number>("t").publish(cluster.now());
    await script.stop();
    await cluster.sleep("3s");
    expect(received).toHaveLength(3);
  });
});

test.each([3, 5, 20])(
  "%i nodes that publish at the same moment are heard at once, also after restarts",
  async (count) => {
    const cluster = new VirtualCluster({ seed: count });
    await cluster.run(async () => {
      const names = Array.from({ length: count }, (_, i) => `n${i}`);
      await cluster.form(names);
      const received = listen(cluster, cluster.nodes, "t");
      await cluster.sleep("3s");
      for (let round = 0; round < 12; round++) {
        if (round === 6) {
          const node = await cluster.restart("n1");
          listen(cluster, [node], "t", received);
          await node.topic("t").ready();
        }
        const began = cluster.now();
        const publishers = cluster.nodes.slice(0, 5);
        for (const node of publishers) void node.topic<number>("t").publish(cluster.now());
        await cluster.sleep("1s");
        // A node that has restarted gets earlier messages once more.
        const now = received.filter(({ sentAt }) => sentAt >= began);
        expect(now).toHaveLength(publishers.length * count);
        expect(Math.max(...now.map(({ ms }) => ms))).toBeLessThan(50);
      }
    });
  },
);

test.each([3, 5, 20])(
  "the first message on a topic is as fast as any, with %i nodes",
  async (count) => {
    const cluster = new VirtualCluster({ seed: count });
    await cluster.run(async () => {
      await cluster.form(Array.from({ length: count }, (_, i) => `n${i}`));
      const received = listen(cluster, cluster.nodes, "t");
      for (const node of cluster.nodes) void node.topic<number>("t").publish(cluster.now());
      await cluster.sleep("200ms");
      expect(received).toHaveLength(count * count);
      expect(Math.max(...received.map(({ ms }) => ms))).toBeLessThan(50);
      const newcomer = cluster.createNode({ name: "newcomer" });
      await newcomer.start();
      await newcomer.join("n0");
      received.length = 0;
      await newcomer.topic<number>("t").publish(cluster.now());
      await cluster.sleep("200ms");
      expect(received).toHaveLength(count);
      expect(Math.max(...received.map(({ ms }) => ms))).toBeLessThan(50);
    });
  },
);

describe("the options of a topic", () => {
  test("two topics of one publisher each arrive in order", async () => {
    const cluster = new VirtualCluster({ seed: 4, network: { latencyMs: [1, 30] } });
    await cluster.run(async () => {
      const [publisher, ...others] = await cluster.form(["a", "b", "c", "d", "e"]);
      const received = new Map<string, number[]>();
      for (const node of [publisher, ...others]) {
        for (const topic of ["even", "odd"]) {
          const numbers: number[] = [];
          received.set(`${topic} ${node.name}`, numbers);
          node.topic<number>(topic).subscribe(({ value }) => numbers.push(value));
        }
      }
      await publisher.topic("even").ready();
      const all = Array.from({ length: 60 }, (_, i) => i);
      for (const number of all) {
        void publisher.topic<number>(number % 2 === 0 ? "even" : "odd").publish(number);
        if (number % 10 === 0) await cluster.sleep(1);
      }
      await cluster.sleep("2s");
      for (const [name, numbers] of received) {
        const wanted = all.filter((number) => number % 2 === (name.startsWith("even") ? 0 : 1));
        expect(numbers).toEqual(wanted);
      }
    });
  });

  test.each([true, false])("a node that restarts gets earlier messages: %s", async (history) => {
    const cluster = new VirtualCluster({ seed: 2 });
    await cluster.run(async () => {
      const received: string[] = [];
      await cluster.form(["a", "b", "c", "d"], {}, (node) => {
        const topic = node.topic<string>("t", { history });
        topic.subscribe(({ value }) => received.push(`${node.name} ${value}`));
      });
      const publisher = cluster.node("a").topic<string>("t");
      await publisher.ready();
      await publisher.publish("early");
      await cluster.sleep("3s");
      expect(received).toHaveLength(4);
      received.length = 0;
      // Two at once: each could get the message from the other.
      await Promise.all([cluster.restart("c"), cluster.restart("d")]);
      await cluster.node("c").topic("t").ready();
      await cluster.node("d").topic("t").ready();
      await publisher.publish("late");
      await cluster.sleep("9s");
      const again = history ? ["c early", "d early"] : [];
      expect(received.toSorted()).toEqual(
        ["a late", "b late", ...again, "c late", "d late"].toSorted(),
      );
    });
  });

  test("a second user of a topic shares its options, or gets an error", async () => {
    const node = new VirtualCluster().createNode({ name: "a" });
    const topic = node.topic("t", { askAfterMs: 100 });
    expect(node.topic("t")).toBe(topic);
    expect(node.topic("t", { askAfterMs: 100 })).toBe(topic);
    expect(() => node.topic("t", { history: false })).toThrow(
      /t is already open with a different history/,
    );
    expect(() => node.topic("u", { histroy: false } as object)).toThrow(/did you mean history/);
    expect(() => node.topic("u", { askAfterMs: 0 })).toThrow(/askAfterMs/);
  });
});

test("a topic that is closed is silent, and frees its place", async () => {
  const cluster = new VirtualCluster();
  await cluster.run(async () => {
    const [a, b] = await cluster.form(["a", "b"]);
    const received = listen(cluster, [a, b], "t");
    await a.topic("t").ready();
    const closed = b.topic<number>("t");
    const rest = closed.messages();
    closed.close();
    expect((await rest.next()).done).toBe(true);
    await expect(closed.publish(1)).rejects.toMatchObject({ code: "ERR_STATE" });
    await a.topic<number>("t").publish(cluster.now());
    await cluster.sleep("1s");
    expect(received.map(({ at }) => at)).toEqual(["a"]);
    for (let i = 0; i < 3000; i++) b.topic(`window ${i}`).close();
    expect(b.topic("t", { history: false })).not.toBe(closed);
  });
});

test("a node that stops tells those who wait for its first link", async () => {
  const cluster = new VirtualCluster();
  await cluster.run(async () => {
    cluster.pause(await cluster.launch({ name: "seed" }));
    const alone = await cluster.launch({ name: "alone", seeds: ["seed"] });
    const ready = alone.topic("t").ready();
    const outcome = ready.catch((error: unknown) => error);
    await alone.stop();
    expect(await outcome).toMatchObject({ code: "ERR_STATE" });
  });
});

test("a subscriber that is paused does not hold up the others, and gets what it has missed", async () => {
  const cluster = new VirtualCluster({ seed: 6 });
  await cluster.run(async () => {
    const [publisher, paused, other] = await cluster.form(["a", "b", "c", "d"]);
    const received = listen(cluster, [paused, other], "t");
    let bulk = 0;
    for (const node of [paused, other]) node.topic("bulk").subscribe(() => bulk++);
    const topic = publisher.topic<string>("bulk");
    await topic.ready();
    await cluster.sleep("2s");
    cluster.pause(paused);
    const began = cluster.now();
    const text = "x".repeat(60_000);
    const published = Array.from({ length: 80 }, () => topic.publish(text));
    await cluster.sleep(100);
    expect(publisher.topics().find(({ name }) => name === "bulk")?.waiting).toBeGreaterThan(0);
    await Promise.all(published);
    expect(cluster.now() - began).toBeLessThan(3000);
    await publisher.topic<number>("t").publish(cluster.now());
    await cluster.sleep(200);
    expect(received.map(({ at }) => at)).toEqual(["c"]);
    cluster.resume(paused);
    await cluster.until(() => received.length === 2 && bulk === 160);
  });
});

test("publish does not wait where no other member carries topics", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  await cluster.run(async () => {
    const [alone] = await cluster.form(["alone"]);
    const began = cluster.now();
    await alone.topic("t").publish(1);
    expect(cluster.now()).toBe(began);
    const without = await cluster.launch({ name: "without", seeds: ["alone"], topics: false });
    await cluster.until(() => without.members().length === 2 && alone.members().length === 2);
    const then = cluster.now();
    await alone.topic("t").publish(2);
    expect(cluster.now()).toBe(then);
  });
});

describe("a handler that", () => {
  async function twoHandlers(
    first: (topic: Topic<number>, value: number, off: () => void) => void,
  ) {
    const cluster = new VirtualCluster();
    return cluster.run(async () => {
      const [node] = await cluster.form(["a"]);
      const topic = node.topic<number>("t");
      const second: unknown[] = [];
      node.on("trouble", ({ error }) => second.push(error.message));
      const off = topic.subscribe(({ value }) => first(topic, value, off));
      topic.subscribe(({ value }) => second.push(value));
      await topic.publish(1);
      return second;
    });
  }

  test("publishes does not change the order for others", async () => {
    expect(await twoHandlers((topic, n) => void (n < 3 && topic.publish(n + 1)))).toEqual([
      1, 2, 3,
    ]);
  });

  test("publishes without end is stopped, and named", async () => {
    const received = await twoHandlers((topic, n) => void topic.publish(n + 1));
    expect(received.slice(-2)).toEqual([
      10_001,
      expect.stringContaining("has triggered its own event"),
    ]);
  });

  test("closes the topic is the last one", async () => {
    expect(await twoHandlers((topic) => void topic.close())).toEqual([]);
  });

  test("subscribes does not bring the message at hand to the new one", async () => {
    const again: number[] = [];
    const received = await twoHandlers((topic, _, off) => {
      off();
      topic.subscribe(({ value }) => again.push(value));
    });
    expect([received, again]).toEqual([[1], []]);
  });
});
