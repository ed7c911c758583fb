/** A topic's tree with relays that have crashed, are paused, are degraded or have slow links. */
import { expect, test } from "vitest";
import { hasTurn, seeds } from "../../../../../../scripts/gate.mjs";
import { ringPlaceOf } from "../../../core/multicast/index.ts";
import type { HearsayNode } from "../../../node/node.ts";
import { afflict } from "../../../../../simulator/src/test/half-broken.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

const LARGE = 150_000;

async function subscribed(cluster: VirtualCluster, size: number, prefix = "n") {
  const nodes = await cluster.form(Array.from({ length: size }, (_, i) => `${prefix}${i}`));
  const counts = { delivered: 0 };
  for (const node of nodes) node.topic("t").subscribe(() => counts.delivered++);
  await cluster.sleep("3s");
  /** Returns the deliveries within `ms`. */
  const publish = async (publishers: readonly HearsayNode[], bytes: number, ms: number) => {
    counts.delivered = 0;
    await Promise.all(publishers.map((node) => node.topic("t").publish("x".repeat(bytes))));
    await cluster.sleep(ms);
    return counts.delivered;
  };
  /** How many copies of one large message each node sends. */
  const copies = async (ms = 200) => {
    const before = nodes.map((node) => node.stats().streamBytesSent);
    expect(await publish(nodes.slice(0, 1), LARGE, ms)).toBe(size);
    return nodes.map((node, i) => Math.round((node.stats().streamBytesSent - before[i]!) / LARGE));
  };
  return { nodes, publish, copies };
}

test.each(seeds(1, 4))(
  "all survivors have the next message within 3 s after a quarter has crashed (seed %i)",
  (seed) => {
    const cluster = new VirtualCluster({ seed });
    return cluster.run(async () => {
      const size = hasTurn(2) ? 200 : 32;
      const { nodes, publish } = await subscribed(cluster, size, `n${seed}-`);
      for (const node of nodes.slice(0.75 * size)) await cluster.kill(node);
      expect(await publish(nodes.slice(0, 12), 1, 3000)).toBe(12 * 0.75 * size);
    });
  },
  600_000,
);

test("paused neighbours on the ring are bypassed, and relay again when they resume", () => {
  const cluster = new VirtualCluster({ seed: 1 });
  return cluster.run(async () => {
    const { nodes, publish, copies } = await subscribed(cluster, 24);
    const usual = await copies();
    await cluster.sleep("1s");
    const relay = nodes[usual.indexOf(Math.max(...usual.slice(1)), 1)]!;
    const ring = nodes.toSorted((a, b) => ringPlaceOf(a.name) - ringPlaceOf(b.name));
    const paused = [0, 1, 2].map((i) => ring[(ring.indexOf(relay) + i) % ring.length]!);
    for (const node of paused) cluster.pause(node);
    expect(await publish(nodes.slice(0, 1), 1, 2000)).toBe(21);
    expect(await publish(nodes.slice(0, 1), 1, 50)).toBe(21);
    for (const node of paused) cluster.resume(node);
    await cluster.sleep("2s");
    expect(await copies()).toEqual(usual);
  });
});

test.each([1_000_000, 256_000])("each subscriber gets one copy at %i bit/s", (bitsPerSecond) => {
  const cluster = new VirtualCluster({ seed: 1 });
  return cluster.run(async () => {
    const { copies } = await subscribed(cluster, 16);
    cluster.links.setBandwidth(bitsPerSecond);
    expect((await copies(25_000)).reduce((sum, count) => sum + count)).toBe(15);
  });
});

test.each([1_000_000, 256_000])("1 MB at %i bit/s leaves room for probes", (bitsPerSecond) => {
  const cluster = new VirtualCluster({ seed: 1 });
  return cluster.run(async () => {
    cluster.links.setLatency(20);
    const { nodes, publish } = await subscribed(cluster, 2);
    let failures = 0;
    for (const node of nodes) node.on("fail", () => failures++);
    cluster.links.setBandwidth(bitsPerSecond);
    const idealMs = 8e9 / bitsPerSecond;
    expect(await publish(nodes.slice(0, 1), 1e6, 1.2 * idealMs)).toBe(2);
    expect(failures).toBe(0);
  });
});

test("a degraded member relays nothing until it has recovered", () => {
  const cluster = new VirtualCluster({ seed: 1 });
  return cluster.run(async () => {
    const { nodes, copies } = await subscribed(cluster, 15);
    const usual = await copies();
    const relay = usual.findLastIndex((count) => count > 0);
    const heal = afflict(cluster, "blocked", nodes[relay]!.name, []);
    const count = (n: number) => () => nodes.every((node) => node.degraded().length === n);
    await cluster.until(count(1), { within: "3m" });
    heal();
    await cluster.sleep("2s");
    expect((await copies())[relay]).toBe(0);
    await cluster.until(count(0), { within: "5m" });
    expect(await copies()).toEqual(usual);
  });
});
