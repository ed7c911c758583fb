/** "Every message once, or you are told" holds among very many topics. */
import { expect, test } from "vitest";
import { hasTurn } from "../../../../../../scripts/gate.mjs";
import type { HearsayNode } from "../../../node/node.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

/** More than the streams that a node remembers without needing them. */
const MANY = 17_500;
/** With the default log, twice as many topics would be needed. */
const SHORT_LOG = { topics: { repair: { maxCount: 100 } } };

function listen(node: HearsayNode, topic: string): unknown[] {
  const received: unknown[] = [];
  node.topic(topic).subscribe(({ value }) => received.push(value), {
    onMissed: ({ count }) => received.push(`missed ${count}`),
  });
  return received;
}

async function publishOnMany(node: HearsayNode): Promise<void> {
  for (let i = 0; i < MANY; i++) {
    const topic = node.topic(`user-${i}`);
    await topic.publish(1);
    void topic.close();
  }
}

function play(
  scenario: (cluster: VirtualCluster, ann: HearsayNode, bob: HearsayNode) => Promise<void>,
): Promise<void> {
  const cluster = new VirtualCluster({ seed: 1 });
  return cluster.run(async () => {
    const [ann, bob] = await cluster.form(["ann", "bob"], SHORT_LOG);
    await scenario(cluster, ann, bob);
  });
}

test("a partitioned subscriber that publishes on many topics gets what it has missed", () => {
  return play(async (cluster, ann, bob) => {
    const received = listen(bob, "room");
    await bob.topic("room").ready();
    await ann.topic("room").publish(1);
    await cluster.sleep("1s");
    cluster.partition([ann], [bob]);
    await ann.topic("room").publish(2);
    await bob.topic("room").publish("own");
    await publishOnMany(bob);
    cluster.repair();
    await cluster.sleep("20s");
    expect(received).toEqual([1, "own", 2]);
  });
});

test.each(["1s", "3m"])(
  "a subscriber that is partitioned for %s is told what its busy publisher has dropped",
  (time) => {
    return play(async (cluster, ann, bob) => {
      const received = listen(bob, "room");
      await bob.topic("room").ready();
      await ann.topic("other").ready();
      cluster.partition([ann], [bob]);
      await cluster.sleep(time);
      await ann.topic("room").publish(1);
      await ann.topic("room").publish(2);
      await publishOnMany(ann);
      cluster.repair();
      await cluster.sleep("2m");
      // A session that survives the partition still has the messages.
      expect(received).toEqual(time === "1s" ? [1, 2] : ["missed 2"]);
    });
  },
);

test("a topic that is opened again after its stream was forgotten gets only new messages", () => {
  return play(async (cluster, ann, bob) => {
    const before = listen(bob, "room");
    await bob.topic("room").ready();
    await ann.topic("room").publish(1);
    await cluster.sleep("1s");
    await bob.topic("room").close();
    await cluster.sleep("1s");
    await ann.topic("room").publish(2);
    await publishOnMany(bob);
    const after = listen(bob, "room");
    await bob.topic("room").ready();
    await ann.topic("room").publish(3);
    await cluster.sleep("10s");
    expect([before, after]).toEqual([[1], [2, 3]]);
  });
});

test("each of many open topics gets the messages of several publishers once", async () => {
  const [count, publishers] = hasTurn(3) ? [131_072, 4] : [6000, 3];
  const cluster = new VirtualCluster({ seed: 1 });
  await cluster.run(async () => {
    const names = Array.from({ length: publishers }, (_, i) => `p${i}`);
    // Only the subscriber forgets messages soon, so the publishers could send them again.
    const [subscriber, ...others] = await cluster.form(["s", ...names], (name) => {
      return name === "s" ? SHORT_LOG : {};
    });
    const received = Array.from({ length: count }, (_, i) => listen(subscriber, `t${i}`));
    await subscriber.topic(`t${count - 1}`).ready();
    for (const round of [0, 1]) {
      for (const [p, node] of others.entries()) {
        for (let i = 0; i < count; i++) await node.topic(`t${i}`).publish(round * publishers + p);
        await cluster.sleep("3s");
      }
    }
    const expected = Array.from({ length: 2 * publishers }, (_, i) => i).join();
    expect(new Set(received.map((one) => one.join()))).toEqual(new Set([expected]));
  });
}, 600_000);
