// Scuttlebutt spreads each node's own keys, and an exchange sends only what the peer is missing.
// It runs on top of SWIM in a simulated cluster of 30 nodes that loses 10% of all packets.
import { decodeUtf8, encodeUtf8 } from "hearsay/codec";
import { Cluster } from "hearsay/sim";
import { ThreeWayExchange } from "hearsay/state";

const cluster = new Cluster({
  seed: 1,
  network: { latencyMs: [1, 10], loss: 0.1 },
  tenants: ({ name, peers }, { sampler }) => {
    // Versions normally start at a random number. Here they start at 1.
    const config = { versionsBelow: 0 };
    return [new ThreeWayExchange({ name, epoch: 1, peers, sampler, config })];
  },
});
const { world } = cluster;
cluster.form(Array.from({ length: 30 }, (_, i) => `n${i}`));
cluster.runUntilAgreed(60_000);

function set(key: string, value: string) {
  world.command("n0", "state", { type: "set", key, value: encodeUtf8(value), ttlMs: 0 });
}

/** Prints how many nodes have each version of the keys of n0. */
function report(title: string) {
  const counts: Record<string, number> = {};
  for (const name of cluster.live) {
    const version = `version ${world.tenant(name, "state").standing("n0")?.version ?? 0}`;
    counts[version] = (counts[version] ?? 0) + 1;
  }
  console.log(title, counts);
}

set("zone", "eu-1");
set("load", "0.3");
world.run(10_000);
report("10 s after two writes:");

// Every write gets the owner's next version, so one number says which keys a node is missing.
set("load", "0.9");
world.run(200);
report("0.2 s after a third write:");
world.run(9800);
report("10 s after the third write:");

for (const { key, value } of world.tenant("n29", "state").of("n0", world.now)) {
  console.log(`n29 reads ${key} = ${decodeUtf8(value)}`);
}
