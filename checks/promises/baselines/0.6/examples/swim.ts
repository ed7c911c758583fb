// SWIM detects a crashed member, and lets a paused member refute the suspicion against it.
// The five nodes run in the simulator, so the times are virtual.
import { Cluster } from "hearsay/sim";

const cluster = new Cluster({ seed: 1, network: { latencyMs: [1, 10] } });
const { world } = cluster;
cluster.form(["ann", "bob", "cem", "dan", "eve"]);
world.run(10_000);

/** Injects a fault, and prints each change of the member's state as ann sees it. */
function observe(title: string, name: string, injectFault: () => void) {
  console.log(title);
  const start = world.now;
  let previous = "alive";
  injectFault();
  while (world.now < start + 20_000) {
    world.run(10);
    const state = cluster.membership("ann").member(name)?.state ?? "unknown";
    const seconds = ((world.now - start) / 1000).toFixed(0);
    if (state !== previous) console.log(`  after ${seconds} s, ann sees ${name} as ${state}`);
    previous = state;
  }
}

observe("dan pauses for 4 s", "dan", () => world.pause("dan", 4000));
observe("eve crashes", "eve", () => world.crash("eve"));
console.log(`all surviving nodes have the same member list: ${cluster.agreed}`);
