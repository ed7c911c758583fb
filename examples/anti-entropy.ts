// Anti-entropy repairs the differences between ten replicas of a key-value store.
// One replica is offline while a key is deleted, and the network loses 30% of all packets.
import { AntiEntropy, keyedStores } from "hearsay/anti-entropy";
import { text } from "hearsay/codec";
import { Crowd } from "hearsay/sim";

const make = keyedStores({ value: text, strategy: "ranges" });

const crowd = new Crowd({
  seed: 1,
  size: 10,
  latencyMs: [1, 10],
  loss: 0.3,
  tenants: ({ name, peers, oracle }) => [
    new AntiEntropy({ name, peers, sampler: oracle, epoch: 0, make }),
  ],
});

const all = crowd.live.map((node) => crowd.peers.nameOf(node));

/** Opens the store on all nodes. Only the listed nodes exchange changes. */
const replicateAmong = (names: string[]) =>
  crowd.live.map((node) =>
    crowd.tenant(node, 0).open("routes", { replicas: names.includes(all[node]) ? names : [] }),
  );

const stores = replicateAmong(all);
const show = (what: string) => {
  const contents = new Set(stores.map((store) => JSON.stringify([...store.entries()].toSorted())));
  console.log(`${what}: ${[...contents].join("   and   ")}`);
};

stores[0].set("/a", "n1");
stores[1].set("/b", "n2");
crowd.run(10_000);
show("10 s later");

// One replica goes offline, and continues to write.
replicateAmong(all.slice(0, 9));
stores[0].delete("/a");
stores[9].set("/c", "n10");
crowd.run(10_000);
show("one replica is offline");

replicateAmong(all);
crowd.run(30_000);
show("the replica is back");
