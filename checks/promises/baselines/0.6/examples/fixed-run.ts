// The simulator is deterministic: the same seed gives the same events at the same times.
import { createHash } from "node:crypto";
import { Cluster } from "hearsay/sim";

function run(seed: number) {
  const cluster = new Cluster({ seed, network: { latencyMs: [1, 30], loss: 0.1 } });
  cluster.form(["ann", "bob", "cid", "dan", "eve"]);
  cluster.world.run(10_000);
  cluster.world.crash("dan");
  cluster.world.run(20_000);
  return createHash("sha256").update(JSON.stringify(cluster.world.events)).digest("hex");
}

const first = run(1);
console.log(`seed 1 again: ${run(1) === first ? "the same events" : "different events"}`);
console.log(`seed 2:       ${run(2) === first ? "the same events" : "different events"}`);
