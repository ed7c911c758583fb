// Your own code runs on 100 simulated nodes, in virtual time.
// The example class divides 500 shards among the members that it knows. The network loses 20% of all
// packets, and ten nodes crash at once. The survivors must agree on the owner of each shard.
import { Cluster } from "hearsay/sim";

class Shards {
  members = new Set();
  heard = ({ type, member }) => this.members[type === "fail" ? "delete" : "add"](member.name);
  owner = (shard) => [...this.members].sort().at(shard % this.members.size);
}

const apps = new Map();
const appOf = (node) => apps.get(node) ?? apps.set(node, new Shards()).get(node);
const onEvent = ({ node, event }) => event.member !== undefined && appOf(node).heard(event);
const network = { latencyMs: [1, 20], loss: 0.2 };
const cluster = new Cluster({ seed: 7, wire: "objects", network, onEvent });
cluster.form(Array.from({ length: 100 }, (_, i) => `node${i}`));
cluster.world.run(30_000);

for (let i = 10; i < 20; i++) cluster.world.crash(`node${i}`);
cluster.world.run(30_000);

const owners = (node) => Array.from({ length: 500 }, (_, shard) => appOf(node).owner(shard)).join();
console.log(`${cluster.live.length} nodes are alive`);
console.log(`they agree on all owners: ${new Set(cluster.live.map(owners)).size === 1}`);
console.log(`crashed nodes that own a shard: ${/node1\d\b/.exec(owners("node0")) ?? "none"}`);
