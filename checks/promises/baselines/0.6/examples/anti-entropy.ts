// Anti-entropy repairs the differences between ten replicas of a key-value store.
// One replica is offline while a key is deleted, and the network loses 30% of all packets.
import { text } from "hearsay/codec";
import { AntiEntropy, KeyedComparison, KeyedStore, type KeyedMutation } from "hearsay/anti-entropy";
import type { PeerId, PeerSampler } from "hearsay/kernel";
import { Crowd } from "hearsay/sim";

const offline = new Set<PeerId>();
const stores: KeyedStore<string>[] = [];

/** Samples the peers that are online. An offline node has no peers. */
const onlinePeers = (self: PeerId, oracle: PeerSampler): PeerSampler => ({
  get size() {
    return oracle.size;
  },
  sample: (count, except, rng) =>
    offline.has(self)
      ? []
      : oracle
          .sample(oracle.size, except, rng)
          .filter((peer) => !offline.has(peer))
          .slice(0, count),
});

const crowd = new Crowd({
  seed: 1,
  size: 10,
  latencyMs: [1, 10],
  loss: 0.3,
  tenants: ({ self, name, peers, oracle }) => [
    new AntiEntropy({
      peers,
      sampler: onlinePeers(self, oracle),
      epoch: 1_700_000_000,
      make: () => {
        const store = new KeyedStore({ replica: name, value: text });
        stores.push(store);
        return { store, comparison: new KeyedComparison(store, { strategy: "ranges" }) };
      },
    }),
  ],
});

const [first, second, last] = [crowd.live[0], crowd.live[1], crowd.live[9]];
const routes = { id: 1, store: "routes" };
const mutate = (node: PeerId, mutation: KeyedMutation<string>) => {
  const wallMs = 1_700_000_000_000 + crowd.now;
  crowd.command(node, "antiEntropy", { type: "mutate", ...routes, mutation, wallMs });
};
const show = (what: string) => {
  const contents = new Set(stores.map((store) => JSON.stringify([...store.entries()].toSorted())));
  console.log(`${what}: ${[...contents].join("   and   ")}`);
};

for (const node of crowd.live)
  crowd.command(node, "antiEntropy", { type: "open", ...routes, kind: "keyed" });
mutate(first, { type: "set", key: "/a", value: "n1" });
mutate(second, { type: "set", key: "/b", value: "n2" });
crowd.run(10_000);
show("10 s later");

// One replica goes offline, and continues to write.
offline.add(last);
mutate(first, { type: "delete", key: "/a" });
mutate(last, { type: "set", key: "/c", value: "n10" });
crowd.run(10_000);
show("one replica is offline");

offline.delete(last);
crowd.run(30_000);
show("the replica is back");
