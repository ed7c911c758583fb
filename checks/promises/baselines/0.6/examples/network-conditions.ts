// Measures how fast SWIM detects a crash on good and bad networks.
// For twelve simulated nodes, it prints when the first and the last member declare the crashed node
// dead, and how often a live node is declared dead by mistake.
import assert from "node:assert/strict";
import { Cluster, type NetworkOptions } from "hearsay/sim";

const NETWORKS: Record<string, NetworkOptions> = {
  "one rack": { latencyMs: [0.1, 0.5] },
  "one region": { latencyMs: [1, 10], loss: 0.01 },
  "two continents": { latencyMs: [80, 120], loss: 0.02 },
  "bad radio": { latencyMs: [10, 200], loss: 0.2 },
  "worse radio": { latencyMs: [10, 400], loss: 0.4 },
};

for (const [name, network] of Object.entries(NETWORKS)) {
  const fails: { at: number; name: string }[] = [];
  const cluster = new Cluster({
    seed: 5,
    network,
    onEvent: ({ at, event }) => {
      if (event.type === "fail") fails.push({ at, name: event.member.name });
    },
  });
  cluster.form(Array.from({ length: 12 }, (_, i) => `n${i}`));
  cluster.world.run(30_000);
  const began = cluster.world.now;
  cluster.world.crash("n7");
  cluster.world.run(60_000);
  const times = fails.filter((fail) => fail.name === "n7").map(({ at }) => (at - began) / 1000);
  const [first, last] = [Math.min(...times).toFixed(1), Math.max(...times).toFixed(1)];
  const others = fails.length - times.length;
  assert.equal(times.length, 11, "all survivors have detected the crash");
  console.log(
    `${name.padEnd(15)} first ${first} s, all ${times.length} after ${last} s, false positives ${others}`,
  );
}
