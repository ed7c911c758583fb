/** An awaited `publish` follows the slowest responsive reader, unless the pace is `fastest`. */
import { expect, test } from "vitest";
import { bytesEncoding } from "../../../runtime/encoding/topic-encoding.ts";
import type { TopicOptions } from "../../../gossip/topic/api/topic-options.ts";
import type { HearsayNode } from "../../../node/node.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

const BYTES = 100_000;
/** 100 MB, which is more than any buffer takes. */
const COUNT = 1000;
const STYLES = ["for await", "handler"] as const;

type Style = (typeof STYLES)[number];

function play(size: number, scene: (cluster: VirtualCluster, nodes: HearsayNode[]) => unknown) {
  const cluster = new VirtualCluster({ seed: 1, network: { latencyMs: [1, 5] } });
  const names = Array.from({ length: size }, (_, i) => `n${i}`);
  return cluster.run(async () => void (await scene(cluster, await cluster.form(names))), {
    within: "1h",
  });
}

function open(node: HearsayNode, options: TopicOptions<Uint8Array> = {}, name = "t") {
  return node.topic(name, { encoding: bytesEncoding, ...options });
}

/** Returns a store that takes one message at a time. */
function storeOf(cluster: VirtualCluster, ms: number): () => Promise<void> {
  let freeAt = 0;
  return () => {
    freeAt = Math.max(freeAt, cluster.now()) + ms;
    return new Promise((done) => cluster.setTimeout(done, freeAt - cluster.now()));
  };
}

async function read(topic: ReturnType<typeof open>, style: Style, store?: () => Promise<unknown>) {
  const counts = { got: 0, missed: 0, hops: 0 };
  const onMissed = ({ count }: { count: number }) => void (counts.missed += count);
  const handle = async ({ hops }: { hops: number }) => {
    counts.hops = Math.max(counts.hops, hops);
    await store?.();
    counts.got++;
  };
  const iterate = async () => {
    for await (const item of topic) await (item.type === "missed" ? onMissed(item) : handle(item));
  };
  if (style === "handler") topic.subscribe(handle, { onMissed });
  else void iterate();
  await topic.ready();
  return counts;
}

async function publish(topic: ReturnType<typeof open>, count = COUNT, bytes = BYTES) {
  for (let i = 0; i < count; i++) await topic.publish(new Uint8Array(bytes));
}

async function settled(cluster: VirtualCluster, all: { got: number; missed: number }[], n = COUNT) {
  await cluster.until(() => all.every(({ got, missed }) => got + missed === n), { within: "10m" });
}

test.each(STYLES.flatMap((style) => [0, 1].map((at) => [style, at] as const)))(
  "a slow reader loses nothing, and is never far behind: %s, %i hops away",
  (style, at) =>
    play(2, async (cluster, nodes) => {
      const slow = await read(open(nodes[at]!), style, storeOf(cluster, 50));
      const fast = await read(open(nodes[at]!), style);
      await publish(open(nodes[0]!));
      expect((COUNT - slow.got) * BYTES).toBeLessThan(10 << 20);
      await settled(cluster, [slow, fast]);
      expect([slow.missed, fast.missed]).toEqual([0, 0]);
    }),
);

test("a slow reader of very small messages loses nothing", () =>
  play(2, async (cluster, [from, to]) => {
    const topic = open(to!);
    const messages = topic.messages();
    await topic.ready();
    void publish(open(from!), 300_000, 1);
    for (let i = 0; i < 300_000; i++) {
      if ((await messages.next()).value.type !== "message") expect.fail(`missed after ${i}`);
      if (i % 1000 === 0) await cluster.sleep(100);
    }
  }));

test("a slow reader behind relays loses nothing from several publishers", () =>
  play(16, async (cluster, nodes) => {
    const readers = await Promise.all(nodes.slice(2).map((node) => read(open(node), "handler")));
    await publish(open(nodes[0]!), 1);
    await settled(cluster, readers, 1);
    const far = nodes[2 + readers.findLastIndex(({ hops }) => hops > 1)]!;
    const slow = await read(open(far), "for await", storeOf(cluster, 50));
    await Promise.all(nodes.slice(0, 2).map((node) => publish(open(node), 400)));
    await settled(cluster, [slow], 800);
    expect(slow.hops).toBeGreaterThan(1);
    expect([slow, ...readers].filter(({ missed }) => missed > 0)).toEqual([]);
  }));

const isDeclining = (node: HearsayNode) => (node.stats().drops["declined"] ?? 0) > 0;

/** Starts a slow and a fast reader on the first node, and publishes 96 MB on the other nodes. */
async function overfill(
  cluster: VirtualCluster,
  [to, ...from]: HearsayNode[],
  style: Style,
  store = storeOf(cluster, 200),
) {
  const slow = await read(open(to!), style, store);
  const fast = await read(open(to!), style);
  await Promise.all(from.map((node) => publish(open(node), 96 / from.length, 1_000_000)));
  await cluster.until(() => isDeclining(to!));
  return { slow, fast };
}

test("a slow reader loses nothing from many publishers", () =>
  play(49, async (cluster, nodes) => {
    const { slow, fast } = await overfill(cluster, nodes, "handler");
    // The declined messages leave the logs, and the reader's process is paused meanwhile.
    cluster.pause(nodes[0]!);
    for (const node of nodes.slice(1, 3)) await publish(open(node, {}, "other"), 20, 1_000_000);
    await cluster.sleep("2s");
    cluster.resume(nodes[0]!);
    let most = 0;
    await cluster.until(
      () => {
        most = Math.max(most, fast.got - slow.got);
        return slow.got + slow.missed === 96;
      },
      { within: "1m" },
    );
    expect([slow.missed, fast.missed, fast.got]).toEqual([0, 0, 96]);
    expect(most).toBeLessThan(56);
  }));

test("a slow reader loses nothing from many publishers that close the topic and exit", () =>
  play(49, async (cluster, nodes) => {
    const { slow } = await overfill(cluster, nodes, "for await");
    await Promise.all(
      nodes.slice(1).map((node) =>
        open(node)
          .close()
          .then(() => node.stop()),
      ),
    );
    await settled(cluster, [slow], 96);
    expect(slow.missed).toBe(0);
  }));

test("a full reader costs the other readers nothing when its publishers shut down", () =>
  play(49, async (cluster, nodes) => {
    const { slow, fast } = await overfill(cluster, nodes, "handler", storeOf(cluster, 4000));
    await Promise.all(nodes.slice(1).map((node) => node.close()));
    expect(fast).toMatchObject({ got: 96, missed: 0 });
    await settled(cluster, [slow], 96);
  }));

test("a full reader that hangs delays the other readers by 5 s", () =>
  play(49, async (cluster, nodes) => {
    const { fast } = await overfill(cluster, nodes, "handler", () => new Promise(() => {}));
    await cluster.until(() => fast.got === 96, { within: "6s" });
  }));

test("a reader that finishes a message every 4 s is waited for", () =>
  play(2, async (cluster, [from, to]) => {
    const slow = await read(open(to!), "for await", storeOf(cluster, 4000));
    await publish(open(from!), 80, 1_000_000);
    await settled(cluster, [slow], 80);
    expect(slow.missed).toBe(0);
  }));

test.each(STYLES)("an unresponsive reader delays by 5 s, and is told its loss: %s", (style) =>
  play(2, async (cluster, [from, to]) => {
    let resume!: () => void;
    const gate = new Promise<void>((resolve) => (resume = resolve));
    const hung = await read(open(to!), style, () => gate);
    const healthy = await read(open(to!), style);
    const began = cluster.now();
    await publish(open(from!));
    expect(cluster.now() - began).toBeGreaterThan(5000);
    expect(cluster.now() - began).toBeLessThan(10_000);
    await settled(cluster, [healthy]);
    resume();
    await settled(cluster, [hung]);
    expect(healthy.missed).toBe(0);
    expect(hung.got * BYTES).toBeLessThan(17 << 20);
    expect(open(to!).view().missed).toBe(hung.missed);
  }),
);

test.each(STYLES)("a cycle of readers that publish does not deadlock: %s", (style) =>
  play(2, async (cluster, nodes) => {
    let left = COUNT;
    for (const [i, node] of nodes.entries()) {
      const out = open(node, {}, `to ${1 - i}`);
      await read(open(node, {}, `to ${i}`), style, () => {
        const count = Math.min(2, left);
        left -= count;
        return publish(out, count);
      });
    }
    await publish(open(nodes[0]!, {}, "to 1"), 1);
    const isIdle = (node: HearsayNode) => node.topics().every(({ waiting }) => waiting === 0);
    await cluster.until(() => left === 0 && nodes.every(isIdle), { within: "20s" });
  }),
);

test("a publisher continues when the process of a slow reader hangs", () =>
  play(3, async (cluster, [from, to, other]) => {
    await read(open(to!), "handler", storeOf(cluster, 500));
    const healthy = await read(open(other!), "handler");
    void publish(open(from!), 300);
    await cluster.sleep("3s");
    cluster.pause(to!);
    await cluster.until(() => healthy.got === 300, { within: "8s" });
  }));

test("a subscriber that is paused for 3 s loses nothing", () =>
  play(3, async (cluster, [from, ...nodes]) => {
    const readers = await Promise.all(nodes.map((node) => read(open(node), "handler")));
    cluster.pause(nodes[0]!);
    void publish(open(from!));
    await cluster.sleep("3s");
    cluster.resume(nodes[0]!);
    await settled(cluster, readers);
    expect(readers.map(({ missed }) => missed)).toEqual([0, 0]);
  }));

test("a node that closes sends its waiting messages although a reader is slow", () =>
  play(3, async (cluster, [from, to, other]) => {
    await read(open(to!), "handler", storeOf(cluster, 1000));
    const healthy = await read(open(other!), "handler");
    await publish(open(from!), 90);
    await cluster.sleep(100);
    for (let i = 0; i < 100; i++) void publish(open(from!), 1);
    await from!.close();
    expect(healthy.got).toBe(190);
  }));

test.each(STYLES)("with the pace fastest, a slow reader delays nobody: %s", (style) =>
  play(3, async (cluster, [from, to, other]) => {
    const slow = await read(open(to!), style, storeOf(cluster, 500));
    const fast = await read(open(other!), style);
    const began = cluster.now();
    await publish(open(from!, { pace: "fastest" }));
    expect(cluster.now() - began).toBeLessThan(5000);
    await settled(cluster, [slow, fast]);
    expect(fast.missed).toBe(0);
    expect(slow.got * BYTES).toBeLessThan(19 << 20);
  }),
);

test("with the pace fastest, the only reader loses nothing", () =>
  play(2, async (cluster, [from, to]) => {
    const slow = await read(open(to!), "for await", storeOf(cluster, 50));
    await publish(open(from!, { pace: "fastest" }));
    await settled(cluster, [slow]);
    expect(slow.missed).toBe(0);
  }));

test("an iterator with its own limit delays nobody", () =>
  play(2, async (cluster, [from, to]) => {
    const messages = open(to!).messages({ maxEvents: 1024 });
    await open(to!).ready();
    const began = cluster.now();
    await publish(open(from!));
    expect(cluster.now() - began).toBeLessThan(5000);
    expect((await messages.next()).value.type).toBe("missed");
  }));

test("the option pace is validated", () =>
  play(1, (cluster, [node]) => {
    expect(() => open(node!, { pace: "fast" as never })).toThrow(/pace/);
    expect(() => open(node!, { pace: "fastest", delivery: "flood" })).toThrow(/pace/);
    open(node!, { pace: "fastest" });
    expect(() => open(node!, { pace: "slowest" })).toThrow(/already open with a different pace/);
    const gossip = cluster.createGossip({ name: "g" });
    expect(() => gossip.topic("t", { pace: "fastest" } as never)).toThrow(/pace/);
  }));
