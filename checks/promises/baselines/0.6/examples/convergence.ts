// Measures how fast a gossip update spreads, for three cluster sizes and four fan-outs.
// Prints the seconds until all nodes have the update, and the packets per node. Each figure is the
// median of nine updates.
import assert from "node:assert/strict";
import { Cluster } from "hearsay/sim";

const median = (values: number[]) => values.toSorted((a, b) => a - b)[values.length >> 1];

for (const gossipNodes of [1, 2, 3, 5]) {
  const cells = [16, 32, 64].map((n) => {
    const heard = new Set<string>();
    const cluster = new Cluster({
      seed: 1,
      wire: "objects",
      network: { latencyMs: [1, 10] },
      membership: { gossipNodes },
      onEvent: ({ node, event }) => {
        if (event.type === "update") heard.add(`${node} of ${event.member.name}`);
      },
    });
    cluster.form(Array.from({ length: n }, (_, i) => `n${i}`));
    cluster.world.run(60_000);
    const results = Array.from({ length: 9 }, (_, i) => {
      heard.clear();
      const { datagrams } = cluster.world.counts;
      const began = cluster.world.now;
      cluster.setTags(`n${i}`, new Map([["version", String(i)]]));
      // The count includes the node that has changed its own tags.
      cluster.world.runUntil(() => heard.size >= n, 9000);
      const seconds = (cluster.world.now - began) / 1000;
      cluster.world.run(10_000 - (cluster.world.now - began));
      return { seconds, packets: (cluster.world.counts.datagrams - datagrams) / n - 20 };
    });
    const seconds = median(results.map((result) => result.seconds));
    assert(seconds < 9, "most updates reach all nodes");
    const packets = median(results.map((result) => result.packets)).toFixed(1);
    return `n=${n}: ${seconds.toFixed(2)} s, ${packets} packets`;
  });
  console.log(`fan-out ${gossipNodes}   ${cells.join("   ")}`);
}
