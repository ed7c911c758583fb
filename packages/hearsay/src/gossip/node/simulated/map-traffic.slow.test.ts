/** What `gossip.map` costs with Plumtree, as `stats()` shows it. Hops take 5 to 15 ms. */
import type { VirtualCluster } from "hearsay/sim";
import { expect, test } from "vitest";
import { fill, form, launch, simulated } from "../test/gossip-maps.ts";
import type { MapNode } from "../test/gossip-maps.ts";

const total = (nodes: MapNode[], counter: "totalBytesSent" | "totalBytesReceived") =>
  nodes.reduce((sum, { gossip }) => sum + gossip.stats()[counter], 0);

/** The nodes take turns to write. Resolves with the longest time until all of them had a write. */
async function write(
  cluster: VirtualCluster,
  nodes: MapNode[],
  { count, perSecond }: { count: number; perSecond: number },
) {
  const writtenAt = new Map();
  const arrivals: number[] = [];
  const stops = nodes.map(({ map }) =>
    map.watch(({ key }) => arrivals.push(cluster.now() - writtenAt.get(key))),
  );
  for (let i = 0; i < count; i++) {
    const key = `k${Math.round(cluster.now())}`;
    writtenAt.set(key, cluster.now());
    await nodes[(7 * i) % nodes.length]!.map.set(key, "x".repeat(100));
    await cluster.sleep(1000 / perSecond);
  }
  await cluster.until(() => arrivals.length === count * nodes.length, { within: "20s" });
  for (const stop of stops) stop();
  return Math.max(...arrivals);
}

test(
  "a frequent write takes less than twice its size for each node",
  simulated(async (cluster) => {
    const nodes = await form(cluster, 20);
    await cluster.sleep("10s");
    await write(cluster, nodes, { count: 20, perSecond: 50 });
    const before = total(nodes, "totalBytesSent");
    expect(await write(cluster, nodes, { count: 200, perSecond: 50 })).toBeLessThan(1000);
    expect((total(nodes, "totalBytesSent") - before) / 200 / nodes.length).toBeLessThan(2 * 108);
  }),
);

test.for([
  { perSecond: 2, withinMs: 150 },
  { perSecond: 10, withinMs: 2500 },
])("with $perSecond writes a second, writes pass any node that hangs, even the root", (rate) =>
  simulated(async (cluster) => {
    const nodes = await form(cluster, 12);
    for (const hanging of nodes) {
      await cluster.sleep("20s");
      cluster.pause(hanging.name);
      const others = nodes.filter((node) => node !== hanging);
      const ms = await write(cluster, others, { ...rate, count: 10 * rate.perSecond });
      expect.soft(ms, hanging.name).toBeLessThan(rate.withinMs);
      cluster.resume(hanging.name);
      await cluster.until(() => hanging.map.size === others[0]!.map.size, { within: "20s" });
    }
  })(),
);

test(
  "a newcomer fetches one copy of a large map, mostly from its own zone",
  simulated(async (cluster) => {
    const BYTES = 1_000_000;
    const zoneOf = (i: number) => ({ zone: "abc".charAt(i % 3) });
    const nodes: MapNode[] = [];
    for (let i = 0; i < 12; i++) nodes.push(await launch(cluster, `n${i}`, zoneOf(i)));
    await fill(nodes[0]!, 20, "x".repeat(BYTES / 20));
    await cluster.sleep("45s");
    let remoteBytes = 0;
    for (let i = 12; i < 22; i++) {
      const remote = nodes.filter((_, j) => j % 3 !== i % 3);
      const before = total(remote, "totalBytesSent");
      nodes.push(await launch(cluster, `n${i}`, zoneOf(i)));
      await nodes[i]!.map.ready({ complete: true });
      await cluster.sleep("3s");
      expect(total([nodes[i]!], "totalBytesReceived") / BYTES).toBeCloseTo(1, 1);
      remoteBytes += total(remote, "totalBytesSent") - before;
    }
    expect(remoteBytes / BYTES / 10).toBeLessThan(0.5);
  }),
);
