/** The overlay starts only for floods, and no other delivery depends on it. */
import { describe, expect, test } from "vitest";
import type { HearsayNode } from "../../../node/node.ts";
import { between } from "../../../../../simulator/src/network/place.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

const NAMES = Array.from({ length: 20 }, (_, i) => `n${i}`);

function linksOf({ nodes }: VirtualCluster): number {
  return nodes.reduce((sum, node) => sum + (node.overlay()?.neighbours.length ?? 0), 0);
}

describe.each(["randomLinks", "hyparview"] as const)("with %s", (overlay) => {
  const options = { topics: { overlay, rumor: { k: 20 } } };

  test.each(["tree", "rumor", "mail"] as const)(
    "a topic with the delivery %s on 2 of 20 nodes opens no link",
    async (delivery) => {
      const cluster = new VirtualCluster();
      const [a, b] = (await cluster.form(NAMES, options)) as [HearsayNode, HearsayNode];
      const received: unknown[] = [];
      await cluster.run(async () => {
        b.topic("t").subscribe(({ value }) => received.push(value));
        await Promise.all([a.topic("t", { delivery }).ready(), b.topic("t").ready()]);
        await a.topic("t").publish(1);
        await cluster.sleep("15s");
      });
      expect([received, linksOf(cluster)]).toEqual([[1], 0]);
    },
  );

  test.each([1, 2, 3])(
    "the first flood reaches subscribers without a setting, and so do floods after a late join (seed %i)",
    async (seed) => {
      const cluster = new VirtualCluster({ seed, network: { latencyMs: [1, 20] } });
      const [publisher, ...others] = await cluster.form(NAMES, options);
      const received: string[] = [];
      const listen = (node: HearsayNode): Promise<void> => {
        node.topic("t").subscribe(({ value }) => received.push(`${value} at ${node.name}`));
        return node.topic("t").ready();
      };
      await cluster.run(async () => {
        await Promise.all(others.map(listen));
        expect(linksOf(cluster)).toBe(0);
        const floods = (publisher as HearsayNode).topic("t", { delivery: "flood" });
        await floods.publish("first");
        await cluster.sleep("1s");
        expect(received.toSorted()).toEqual(
          others.map(({ name }) => `first at ${name}`).toSorted(),
        );
        await listen(await cluster.launch({ name: "late", seeds: ["n5"], ...options }));
        await cluster.sleep("1s");
        await floods.publish("second");
        await cluster.sleep("1s");
        expect(received).toContain("second at late");
      });
    },
  );
});

test("ready() resolves behind a broken link, with a relay that has no topics", async () => {
  const cluster = new VirtualCluster();
  const [a, b] = await cluster.form(["a", "b"]);
  await cluster.launch({ name: "c", seeds: ["a"], topics: false });
  const received: unknown[] = [];
  await cluster.run(async () => {
    await cluster.until(() => cluster.nodes.every((node) => node.members().length === 3));
    cluster.links.cut(between(["a"], ["b"]));
    const began = cluster.now();
    b.topic("t").subscribe(({ value }) => received.push(value));
    await Promise.all([a.topic("t").ready(), b.topic("t").ready()]);
    expect(cluster.now() - began).toBeLessThan(5000);
    await a.topic("t").publish(1);
    await cluster.until(() => received.length === 1);
  });
});

test("ready() does not resolve while the node searches for its seeds", async () => {
  const cluster = new VirtualCluster();
  cluster.pause(await cluster.launch({ name: "b" }));
  const a = await cluster.launch({ name: "a", seeds: ["b"] });
  let isReady = false;
  await cluster.run(async () => {
    const ready = a.topic("t").ready();
    void ready.then(() => (isReady = true));
    await cluster.sleep("10s");
    expect(isReady).toBe(false);
    cluster.resume("b");
    await ready;
  });
});

test("each message that direct mail drops is reported", async () => {
  const cluster = new VirtualCluster();
  const [a] = await cluster.form(["a", "b", "c"], { topics: { mail: { burst: 1 } } });
  const troubles: Error[] = [];
  let delivered = 0;
  a.on("trouble", ({ error }) => void troubles.push(error));
  const topic = a.topic("t", { delivery: "mail" });
  topic.subscribe(() => delivered++);
  await cluster.run(async () => {
    await topic.ready();
    await Promise.all(Array.from({ length: 300 }, (_, i) => topic.publish(i)));
    await cluster.sleep("5s");
  });
  expect(troubles[0]).toMatchObject({ code: "ERR_QUEUE_FULL" });
  expect(delivered + troubles.length).toBe(300);
});
