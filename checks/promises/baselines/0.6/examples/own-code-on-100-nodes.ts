// Your own code runs on 100 simulated nodes, in virtual time.
// The example class divides 500 shards among the members that it knows. The network loses 20% of all
// packets, and ten nodes crash at once. The survivors must agree on the owner of each shard.
import { Cluster } from "hearsay/sim";

class Shards {
  members = new Set<string>();
  owner = (shard: number) => [...this.members].sort().at(shard % this.members.size);
}

const names = Array.from({ length: 100 }, (_, i) => `node${i}`);
const apps = Object.fromEntries(names.map((name) => [name, new Shards()]));
const cluster = new Cluster({
  seed: 7,
  wire: "objects",
  network: { latencyMs: [1, 20], loss: 0.2 },
  onEvent: ({ node, event }) => {
    if (event.type === "join") apps[node].members.add(event.member.name);
    if (event.type === "fail") apps[node].members.delete(event.member.name);
  },
});
cluster.form(names);
cluster.world.run(30_000);

for (let i = 10; i < 20; i++) cluster.world.crash(`node${i}`);
cluster.world.run(30_000);

const owners = (node: string) =>
  Array.from({ length: 500 }, (_, shard) => apps[node].owner(shard)).join();
console.log(`${cluster.live.length} nodes are alive`);
console.log(`they agree on all owners: ${new Set(cluster.live.map(owners)).size === 1}`);
console.log(`crashed nodes that own a shard: ${/node1\d\b/.exec(owners("node0")) ?? "none"}`);
