/** Topics on a slow line. */
import { expect, test } from "vitest";
import { around } from "../../../../../simulator/src/network/place.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/index.ts";

const BITS = 256_000;
/** The line needs ten seconds for these bytes. */
const BYTES = 320_000;

test.for([
  { slow: "subscriber", count: 5, size: 4000, latencyMs: 50 },
  { slow: "subscriber", count: 2, size: 4000, latencyMs: 300 },
  { slow: "subscriber", count: 20, size: BYTES, latencyMs: 300 },
  { slow: "subscriber", count: 5, size: 100, latencyMs: 300 },
  { slow: "publisher", count: 5, size: 4000, latencyMs: 300 },
  { slow: "publisher", count: 5, size: BYTES, latencyMs: 50 },
])("a topic takes at most twice the time and the bytes that a slow line needs: %j", async (row) => {
  const cluster = new VirtualCluster({ seed: 1 });
  await cluster.run(async () => {
    const create = (name: string) => cluster.createGossip({ name, seeds: ["n0"] });
    const [first, far] = [create("n0"), create("far")];
    const others = Array.from({ length: row.count - 2 }, (_, i) => create(`n${i + 1}`));
    const nodes = [first, ...others, far];
    let received = 0;
    for (const node of nodes) {
      await node.start();
      node.topic("news").subscribe(() => void received++);
    }
    const topic = (row.slow === "publisher" ? far : first).topic("news");
    await cluster.sleep("5s");
    // These messages form the tree.
    for (let i = 0; i < 10; i++) await Promise.all([topic.publish(""), cluster.sleep(300)]);
    cluster.links.setLine("far", BITS);
    cluster.links.setLatency(row.latencyMs, around("far"));
    const bytes = () =>
      far.stats()[row.slow === "publisher" ? "totalBytesSent" : "totalBytesReceived"];
    const [before, startedAt, messages] = [bytes(), cluster.now(), BYTES / row.size];
    received = 0;
    for (let i = 0; i < messages; i++) await topic.publish("x".repeat(row.size));
    await cluster.until(() => received === messages * row.count, { within: "1m" });
    expect(cluster.now() - startedAt).toBeLessThan(20_000);
    await cluster.sleep("10s");
    expect(bytes() - before).toBeLessThan(2 * BYTES);
  });
});

test("no member is declared dead while a topic fills its link", async () => {
  const cluster = new VirtualCluster({ seed: 5, network: { latencyMs: [10, 20] } });
  let [deaths, received] = [0, 0];
  await cluster.run(async () => {
    const create = (name: string) => cluster.createNode({ name, seeds: ["a"] });
    const [a, b] = [create("a"), create("b")];
    for (const node of [a, b]) {
      node.on("trouble", () => {});
      node.on("fail", () => void deaths++);
      await node.start();
    }
    b.topic("files").subscribe(() => void received++);
    await cluster.sleep("10s");
    cluster.links.setBandwidth(64_000);
    for (let i = 0; i < 30; i++) await a.topic("files").publish("x".repeat(16_000));
    await cluster.until(() => received === 30, { within: "2m" });
  });
  expect(deaths).toBe(0);
});
