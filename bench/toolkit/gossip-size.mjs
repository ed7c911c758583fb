/**
 * Shows how the cost of a gossip node depends on the size of its cluster. The clusters are
 * simulated, with default options and hops of 5 to 15 ms, so the figures do not depend on the
 * machine. The byte counts are what a node sends, without encryption and IP headers.
 *
 *     npm run build && node bench/toolkit/gossip-size.mjs [50,500]
 * @module
 */
import { VirtualCluster } from "hearsay/sim";
import { sum } from "../harness/children.mjs";
import { digits, table } from "../harness/measure.mjs";

const VALUE = "x".repeat(98);
/** The longest interval between two anti-entropy rounds of an idle map. */
const SECONDS = 20;
const COUNT = 10;
const FREQUENT = { count: 200, pauseMs: 20 };
/** The rounds slow down to their longest interval within a minute after a change. */
const QUIET_AFTER = "1m";

async function measure(cluster, size) {
  const nodes = Array.from({ length: size }, (_, i) =>
    cluster.createGossip({ name: `n${i}`, seeds: ["n0"] }),
  );
  const mean = (counter) =>
    sum(
      nodes.map((node) => node.stats()),
      counter,
    ) / size;
  const bytesOf = async (act) => {
    const before = mean("totalBytesSent");
    for (let i = 0; i < COUNT; i++)
      await Promise.all([act?.(i), cluster.sleep((1000 * SECONDS) / COUNT)]);
    return mean("totalBytesSent") - before;
  };
  await Promise.all(nodes.flatMap((node) => [node.start(), node.ready()]));
  await cluster.sleep("20s");
  const topic = nodes[1].topic("news");
  await topic.publish(VALUE);
  await cluster.sleep(QUIET_AFTER);
  const idle = await bytesOf();
  const messages = await bytesOf(() => topic.publish(VALUE));
  const map = nodes[1].map("services");
  await map.set("first", VALUE);
  await cluster.sleep(QUIET_AFTER);
  const withMap = await bytesOf();
  const writes = await bytesOf((i) => map.set(`key${i}`, VALUE));
  const beforeFrequent = mean("totalBytesSent");
  for (let i = 0; i < FREQUENT.count; i++)
    await Promise.all([map.set(`key${i}`, VALUE), cluster.sleep(FREQUENT.pauseMs)]);
  const frequent = mean("totalBytesSent") - beforeFrequent;
  const peers = { links: mean("links"), "known peers": mean("knownPeers") };
  await Promise.all(nodes.map((node, i) => node.aggregate("load", () => i).next()));
  return {
    ...peers,
    "bytes/s when idle": idle / SECONDS,
    "bytes for a message of 100 bytes": (messages - idle) / COUNT,
    "bytes/s for an idle map": (withMap - idle) / SECONDS,
    "bytes for a rare write of 100 bytes": (writes - withMap) / COUNT,
    "bytes for a frequent write of 100 bytes": frequent / FREQUENT.count,
    "bytes/s for an aggregate": ((await bytesOf()) - withMap) / SECONDS,
  };
}

const sizes = (process.argv[2] ?? "50,500").split(",").map(Number);
const results = [];
for (const size of sizes) {
  const cluster = new VirtualCluster({ seed: 1, network: { latencyMs: [5, 15] } });
  results.push(await cluster.run(() => measure(cluster, size)));
  await cluster.close();
}
table(
  ["for each node", ...sizes.map((size) => `${size} nodes`)],
  Object.keys(results[0]).map((what) =>
    [what].concat(results.map((result) => digits(result[what]))),
  ),
);
