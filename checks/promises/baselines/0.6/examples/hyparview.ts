// HyParView keeps 500 nodes connected with five links each, even after 80% of them crash.
// No node has a member list. The nodes run in the simulator.
import type { PeerId, Peers } from "hearsay/kernel";
import { components, HyParView } from "hearsay/overlay";
import { Crowd } from "hearsay/sim";

const contactOf = (peers: Peers, node: PeerId) => ({
  name: peers.nameOf(node),
  address: peers.addressOf(node),
});
const crowd = new Crowd({
  seed: 1,
  size: 500,
  latencyMs: [1, 10],
  tenants: ({ self, peers }) => [new HyParView({ self: contactOf(peers, self), peers })],
});

function report(title: string) {
  const { live } = crowd;
  const graph = live.map((node) => {
    const neighbours = crowd.tenant(node, 0).active.members;
    return neighbours.filter((peer) => crowd.isAlive(peer)).map((peer) => live.indexOf(peer));
  });
  const links = (graph.flat().length / live.length).toFixed(1);
  const connected = Math.max(...components(graph));
  console.log(`${title}: ${connected} of ${live.length} nodes connected, ${links} links each`);
}

// Every node joins through the first node.
const [first, ...others] = crowd.live;
for (const node of others) {
  crowd.command(node, "hyparview", { type: "join", contacts: [contactOf(crowd.peers, first)] });
  crowd.run(20);
}
crowd.run(60_000);
report("before the crash");

for (const node of crowd.live.filter((_, i) => i % 5 !== 0)) crowd.kill(node);
report("right after the crash");

// The survivors replace their lost neighbours with nodes from their passive views.
crowd.run(30_000);
report("30 s later");
