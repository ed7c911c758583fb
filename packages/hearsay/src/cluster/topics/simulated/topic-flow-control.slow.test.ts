/** A publisher that is as fast as `publish` allows loses nothing at its healthy subscribers. */
import { expect, test } from "vitest";
import { seeds } from "../../../../../../scripts/gate.mjs";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

const MESSAGES = 1500;
const LOG = { repair: { maxCount: 200 } };

const SHAPES = [
  ["few subscribers", 4, 1, "slowest"],
  ["a tree", 20, 1, "slowest"],
  ["zones", 9, 3, "slowest"],
  ["zones with the pace fastest", 9, 3, "fastest"],
] as const;

/** The default pace adds the 5 s for which a paused direct receiver still counts as responsive. */
const LONGEST_MS = { slowest: 8000, fastest: 3000 };

/** Pauses each subscriber in turn, `together` at a time, during a burst of many times the log. */
async function play(
  seed: number,
  size: number,
  zones: number,
  together: number,
  pace: keyof typeof LONGEST_MS,
) {
  const cluster = new VirtualCluster({ seed, network: { latencyMs: [1, 5] } });
  await cluster.run(async () => {
    const names = Array.from({ length: size }, (_, i) => `n${seed}-${i}`);
    const [publisher, ...nodes] = await cluster.form(names, (name) => {
      return { topics: LOG, tags: { zone: `${names.indexOf(name) % zones}` } };
    });
    const subscribers = nodes.map((node) => {
      const counts = { node, got: 0, missed: 0 };
      node.topic("t").subscribe(() => counts.got++, {
        onMissed: ({ count }) => (counts.missed += count),
      });
      return counts;
    });
    await Promise.all(nodes.map((node) => node.topic("t").ready()));
    const topic = publisher!.topic("t", { pace });
    await topic.publish(0);
    await cluster.sleep("6s");
    for (const first of subscribers.keys()) {
      const paused = subscribers.slice(first, first + together);
      for (const one of subscribers) one.got = one.missed = 0;
      for (const { node } of paused) cluster.pause(node);
      const began = cluster.now();
      for (let i = 0; i < MESSAGES; i++) {
        await topic.publish("x".repeat(100));
        if (i % 50 === 0) await cluster.sleep(1);
      }
      expect(cluster.now() - began).toBeLessThan(LONGEST_MS[pace]);
      const healthy = subscribers.filter((one) => !paused.includes(one));
      await cluster.until(() => healthy.every(({ got, missed }) => got + missed === MESSAGES));
      for (const { node } of paused) cluster.resume(node);
      await cluster.until(() => paused.every(({ got, missed }) => got + missed === MESSAGES));
      expect(healthy.filter(({ missed }) => missed > 0).map(({ node }) => node.name)).toEqual([]);
      await cluster.sleep("6s");
    }
  });
}

test.each(SHAPES)(
  "a paused subscriber costs the others no message: %s",
  async (_, size, zones, pace) => {
    for (const seed of seeds(1, 4)) await play(seed, size, zones, 1 + (seed % 2), pace);
  },
  600_000,
);

test("a message that is larger than the log displaces no held message", () => {
  const cluster = new VirtualCluster({ seed: 1, network: { latencyMs: [1, 5] } });
  return cluster.run(async () => {
    const topics = { repair: { maxBytes: 100_000 } };
    const [publisher, subscriber] = await cluster.form(["a", "b"], { topics });
    const sizes = Array.from({ length: 200 }, (_, i) => (i % 23 === 0 ? 1_000_000 : 30_000));
    let [got, missed] = [0, 0];
    for (let i = 0; i < 20; i++) {
      subscriber
        .topic(`t${i}`)
        .subscribe(() => got++, { onMissed: (gap) => (missed += gap.count) });
      await subscriber.topic(`t${i}`).ready();
    }
    for (const [i, size] of sizes.entries()) {
      await publisher.topic(`t${i % 20}`).publish("x".repeat(size));
    }
    await cluster.until(() => got + missed === sizes.length);
    expect(missed).toBe(0);
  });
});
