/** `gossip.map` with one node of a dozen behind a slow line, and with a node that hangs. */
import { expect, test } from "vitest";
import { around } from "../../../../../simulator/src/index.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/index.ts";

const BITS_PER_SECOND = 256_000;
const [KEYS, VALUE] = [120, "x".repeat(4000)];
const BYTES = KEYS * VALUE.length;
const NEEDED_MS = (8000 * BYTES) / BITS_PER_SECOND;

async function start(cluster: VirtualCluster, name: string) {
  const gossip = cluster.createGossip({ name, seeds: ["n0"], closeTimeoutMs: 80_000 });
  const map = gossip.map<string | number>("notes");
  await gossip.start();
  await map.ready();
  return { name, gossip, map };
}

async function startMany(cluster: VirtualCluster, count: number) {
  const nodes = [];
  for (let i = 0; i < count; i++) nodes.push(await start(cluster, `n${i}`));
  return nodes;
}

type Node = Awaited<ReturnType<typeof start>>;

async function fill({ map }: Node): Promise<void> {
  for (let i = 0; i < KEYS; i++) await map.set(`note ${i}`, VALUE);
}

function traffic({ gossip }: Node): number {
  const { totalBytesReceived, totalBytesSent } = gossip.stats();
  return totalBytesReceived + totalBytesSent;
}

test.for([
  "a first copy",
  "a repair",
  "a burst to the node",
  "a burst from the node",
  "a hand-over",
])("%s takes at most twice the time and the bytes that the line needs", async (transfer) => {
  const cluster = new VirtualCluster({ seed: 1 });
  await cluster
    .run(async () => {
      const near = (await startMany(cluster, 11))[0]!;
      const isCopy = transfer === "a first copy";
      if (isCopy) await fill(near);
      await cluster.sleep("5s");
      let since = cluster.now();
      const starting = start(cluster, "far");
      cluster.links.setLine("far", BITS_PER_SECOND);
      cluster.links.setLatency(50, around("far"));
      const far = await starting;
      if (!isCopy) await cluster.sleep("15s");
      const before = isCopy ? 0 : traffic(far);
      if (transfer === "a repair") {
        cluster.links.isolate(["far"]);
        await cluster.sleep("40s");
        await fill(near);
        await cluster.sleep("5s");
        cluster.links.repair();
        await cluster.until(() => far.map.size > 0, { within: "1m" });
      }
      if (!isCopy) since = cluster.now();
      if (transfer === "a burst to the node") await fill(near);
      if (transfer === "a burst from the node" || transfer === "a hand-over") await fill(far);
      const closed = transfer === "a hand-over" ? far.gossip.close() : undefined;
      let bytes = traffic(far) - before;
      const receiver = far.map.size === KEYS ? near : far;
      while (receiver.map.size < KEYS && cluster.now() - since < 3 * NEEDED_MS) {
        bytes = traffic(far) - before;
        await cluster.sleep(100);
      }
      await closed;
      expect(cluster.now() - since).toBeLessThan(2 * NEEDED_MS);
      expect(bytes).toBeLessThan(2 * BYTES);
    })
    .finally(() => cluster.close());
});

test.for([1, 11])(
  "a hung node delays a busy map by at most 2 s, with %i writers",
  async (count) => {
    const cluster = new VirtualCluster({ seed: 1, network: { latencyMs: [1, 5] } });
    await cluster
      .run(async () => {
        const nodes = await startMany(cluster, 15);
        // The root of the tree has the lowest hash of its name.
        const root = nodes.pop()!;
        const writers = nodes.slice(0, count);
        await cluster.sleep("10s");
        let lateMs = 0;
        for (let step = 0; step < 30; step++) {
          if (step === 8) cluster.pause(root.name);
          for (const { name, map } of writers) {
            for (let i = 0; i < 66 / count; i++) void map.set(`${name}/${i}`, cluster.now());
          }
          await cluster.sleep(200);
          const times = nodes.flatMap(({ map }) => writers.map(({ name }) => map.get(`${name}/0`)));
          lateMs = Math.max(lateMs, cluster.now() - Math.min(...times.map(Number)));
        }
        expect(lateMs).toBeGreaterThan(400);
        expect(lateMs).toBeLessThan(2000);
      })
      .finally(() => cluster.close());
  },
);
