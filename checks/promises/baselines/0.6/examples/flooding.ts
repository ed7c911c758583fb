// Flooding compared with Plumtree: both reach every node, but Plumtree soon sends one copy each.
// Both protocols broadcast over a HyParView overlay of 200 simulated nodes.
import { Flood, Plumtree } from "hearsay/broadcast";
import type { PeerId, Peers } from "hearsay/kernel";
import { HyParView } from "hearsay/overlay";
import { Crowd } from "hearsay/sim";

const contactOf = (peers: Peers, node: PeerId) => ({
  name: peers.nameOf(node),
  address: peers.addressOf(node),
});
const payload = new TextEncoder().encode("hello");

for (const [protocol, Broadcast] of [
  ["flood", Flood],
  ["plumtree", Plumtree],
] as const) {
  let reached = 0;
  let copies = 0;
  const crowd = new Crowd({
    seed: 1,
    size: 200,
    latencyMs: [1, 10],
    tenants: ({ self, name, peers }) => [
      new HyParView({ self: contactOf(peers, self), peers }),
      new Broadcast({ name, epoch: 1 }),
    ],
    onEvent: (_node, event) => {
      if (event.type === "delivered") reached++;
    },
    onMessage: (_from, _to, message) => {
      if ("payload" in message) copies++;
    },
  });

  const [first, ...others] = crowd.live;
  for (const node of others) {
    crowd.command(node, "hyparview", { type: "join", contacts: [contactOf(crowd.peers, first)] });
    crowd.run(20);
  }
  crowd.run(60_000);

  for (const number of [1, 2, 3]) {
    reached = 0;
    copies = 0;
    crowd.command(first, protocol, { type: "publish", topic: "news", payload });
    crowd.run(1000);
    console.log(`${protocol}, message ${number}: ${copies} copies reach ${reached} nodes`);
  }
}
