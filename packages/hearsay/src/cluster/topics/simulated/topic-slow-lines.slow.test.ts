/** A topic on a slow line takes about the time and the bytes that the line needs. */
import { expect, test } from "vitest";
import type { TopicOptions } from "../../../gossip/topic/api/topic-options.ts";
import { around } from "../../../../../simulator/src/network/place.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

const VALUE = "x".repeat(4000);

interface Scene {
  readonly size: number;
  /** The member with the slow line. */
  readonly far: "publisher" | "direct" | "relay" | "relayed";
  readonly kbit: number;
  readonly latencyMs: number;
  readonly seconds: number;
  readonly pace?: TopicOptions<string>["pace"];
  readonly logBytes?: number;
}

/** Returns times and bytes as multiples of what the line needs. */
function play({ size, far, kbit, latencyMs, seconds, pace = "slowest", logBytes }: Scene) {
  const cluster = new VirtualCluster({ seed: 1 });
  const names = Array.from({ length: size }, (_, i) => `n${i}`);
  const topics = logBytes === undefined ? {} : { repair: { maxBytes: logBytes } };
  const scene = async () => {
    const [publisher, ...nodes] = await cluster.form(names, { topics });
    const readers = nodes.map((node) => {
      const reader = { node, got: 0, missed: 0, hops: 0, at: 0, sent: 0 };
      node
        .topic("t")
        .subscribe(
          ({ hops }) => Object.assign(reader, { got: reader.got + 1, hops, at: cluster.now() }),
          { onMissed: ({ count }) => (reader.missed += count) },
        );
      return reader;
    });
    await cluster.sleep("5s");
    const topic = publisher!.topic("t", { pace });
    for (const reader of readers) reader.sent = -reader.node.stats().totalBytesSent;
    // The publisher of a tree has sent no bulk data yet, so its windows assume no speed.
    await topic.publish(far === "publisher" && size > 2 ? "" : VALUE);
    await cluster.sleep("1s");
    for (const reader of readers) reader.sent += reader.node.stats().totalBytesSent;
    const slow = readers.find(({ hops, sent }) => {
      return far === "relayed" ? hops > 1 : hops === 1 && sent > 10_000 === (far === "relay");
    })!;
    const node = far === "publisher" ? publisher! : slow.node;
    cluster.links.setLine(node.name, kbit * 1000);
    cluster.links.setLatency(latencyMs, around(node.name));
    await cluster.sleep("8s");
    const bytes = kbit * 125 * seconds;
    const copies = far === "publisher" ? readers.filter(({ hops }) => hops === 1).length : 1;
    const count = Math.ceil(bytes / copies / VALUE.length);
    const traffic = () => node.stats().totalBytesReceived + node.stats().totalBytesSent;
    const [began, before] = [cluster.now(), traffic()];
    for (let i = 0; i < count; i++) await topic.publish(VALUE);
    const isDone = () => readers.every(({ got, missed }) => got + missed > count);
    await cluster.until(isDone, { within: 5000 * seconds });
    const others = readers.filter((reader) => reader !== slow);
    return {
      time: (Math.max(...readers.map(({ at }) => at)) - began) / (1000 * seconds),
      bytes: (traffic() - before) / bytes,
      missed: slow.missed,
      othersMs: Math.max(...others.map(({ at }) => at - began)),
      othersMissed: others.filter(({ missed }) => missed > 0).length,
    };
  };
  return cluster.run(scene, { within: "1h" });
}

test.each([
  ["direct", 3, 256, 300],
  ["direct", 3, 2000, 300],
  ["publisher", 2, 256, 50],
  ["publisher", 15, 256, 50],
  ["publisher", 15, 256, 300],
  ["relayed", 15, 256, 50],
  ["relay", 15, 256, 300],
  ["relay", 15, 2000, 50],
] as const)(
  "a topic needs at most twice the time and bytes: %s of %i at %i kbit/s and %i ms",
  async (far, size, kbit, latencyMs) => {
    const { time, bytes, ...rest } = await play({ size, far, kbit, latencyMs, seconds: 15 });
    expect(rest).toMatchObject({ missed: 0, othersMissed: 0 });
    expect(time).toBeLessThan(2);
    expect(bytes).toBeLessThan(2);
  },
);

test("a direct receiver on a slow line loses nothing of many logs", async () => {
  const line = { kbit: 256, latencyMs: 50, seconds: 100 };
  const scene = { size: 3, far: "direct", logBytes: 500_000, ...line } as const;
  expect(await play(scene)).toMatchObject({ missed: 0, othersMissed: 0 });
});

test("a subscriber on a slow line behind a relay loses nothing of many logs", async () => {
  const line = { kbit: 256, latencyMs: 50, seconds: 60 };
  const { time, bytes, ...rest } = await play({
    size: 15,
    far: "relayed",
    logBytes: 300_000,
    ...line,
  });
  expect(rest).toMatchObject({ missed: 0, othersMissed: 0 });
  expect(time).toBeLessThan(2);
  expect(bytes).toBeLessThan(2);
});

test.each([
  ["direct", 3, 256, 100],
  // The subtree waits until the relay has been recognized as slow.
  ["relay", 15, 2000, 2000],
] as const)(
  "with the pace fastest, others do not wait for a slow line: %s",
  async (far, size, kbit, ms) => {
    const result = await play({ size, far, kbit, latencyMs: 50, seconds: 15, pace: "fastest" });
    expect(result.othersMs).toBeLessThan(ms);
    expect(result.othersMissed).toBe(0);
  },
);
