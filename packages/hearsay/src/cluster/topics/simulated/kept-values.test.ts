/** Reused buffers never change a value that is kept, queued, retransmitted or fetched later. */
import { describe, expect, test } from "vitest";
import { VirtualCluster } from "../../../../../simulator/src/index.ts";
import {
  ENCODINGS,
  indexesOf,
  keepValues,
  publishRange,
  range,
  SHORT_LOG,
} from "../../../gossip/topic/api/test/kept-values.ts";
import type { Topic } from "../../../gossip/topic/api/topic.ts";

describe.each(["createNode", "createGossip"])("a topic of %s", (kind) => {
  async function open(cluster: VirtualCluster, name: string, encoding = ENCODINGS[0]!) {
    const options = { name, seeds: ["a"] };
    const node =
      kind === "createNode"
        ? await cluster.launch({ ...options, topics: { repair: SHORT_LOG } })
        : cluster.createGossip({ ...options, repair: SHORT_LOG });
    const topic: Topic<Uint8Array> = node.topic("bytes", { encoding });
    const values = keepValues(topic);
    if (kind === "createGossip") await node.start();
    await topic.ready();
    return { topic, values };
  }

  test("keeps values intact, although another subscriber overwrites its values", () => {
    const cluster = new VirtualCluster();
    return cluster.run(async () => {
      const a = await open(cluster, "a");
      const others = [await open(cluster, "b"), await open(cluster, "c", ENCODINGS[1])];
      const writer = await open(cluster, "d");
      writer.topic.subscribe(({ value }) => void value.fill(0xfe));
      await publishRange(a.topic, 0, 120);
      await cluster.sleep("5s");
      for (const { values } of [a, ...others]) expect(indexesOf(values)).toEqual(range(0, 120));
      const late = await open(cluster, "late");
      await cluster.sleep("5s");
      const history = indexesOf(late.values);
      expect(history.length).toBeGreaterThan(10);
      expect(history).toEqual(range(120 - history.length, 120));
    });
  });

  test("a publisher that takes views keeps its own values intact", () => {
    const cluster = new VirtualCluster();
    return cluster.run(async () => {
      const [a, b] = [await open(cluster, "a", ENCODINGS[1]), await open(cluster, "b")];
      await publishRange(a.topic, 0, 40);
      await cluster.sleep("5s");
      for (const { values } of [a, b]) expect(indexesOf(values)).toEqual(range(0, 40));
    });
  });

  test("retransmits intact messages after an outage, while other traffic reuses buffers", () => {
    const cluster = new VirtualCluster();
    return cluster.run(async () => {
      const [a, b, c] = [
        await open(cluster, "a"),
        await open(cluster, "b"),
        await open(cluster, "c"),
      ];
      await publishRange(a.topic, 0, 64);
      await cluster.sleep("5s");
      const published = publishRange(a.topic, 64, 80);
      cluster.partition(["a", "b"], ["c"]);
      await cluster.sleep("3s");
      expect(c.values.length).toBeLessThan(b.values.length);
      cluster.repair();
      await published;
      await cluster.sleep("30s");
      for (const { values } of [b, c]) expect(indexesOf(values)).toEqual(range(0, 80));
    });
  });
});
