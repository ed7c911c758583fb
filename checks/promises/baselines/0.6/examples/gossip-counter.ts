// A grow-only counter (a CRDT) converges on five replicas, and counts no increment twice.
import { GCounter } from "hearsay/crdt";
import { Sfc32 } from "hearsay/kernel";

const rng = new Sfc32(1);
const replicas = ["ann", "bob", "cee", "dan", "eve"].map((replica) => new GCounter({ replica }));

// Each replica has served some requests, but has not sent its count yet.
for (const [at, counter] of replicas.entries()) counter.increment(10 * (at + 1));
console.log("before:", replicas.map((counter) => counter.value()).join(" "));

// In each round, every replica sends a random peer the changes that the peer is missing. A third of
// the messages are lost.
let rounds = 0;
while (replicas.some((counter) => counter.value() !== 150)) {
  rounds++;
  for (const counter of replicas) {
    const other = replicas[rng.below(replicas.length)];
    const delta = counter.delta(other.context());
    if (rng.below(3) > 0) other.merge(delta);
  }
}
console.log(`after ${rounds} rounds:`, replicas.map((counter) => counter.value()).join(" "));
