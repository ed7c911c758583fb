// 40 nodes on real sockets receive a message, although each knows only a few peers.
// Each node joins through one address and keeps a few links (HyParView). Messages travel on a tree of
// these links (Plumtree), and neighbours compare their logs to find missing messages.
import { setTimeout as sleep } from "node:timers/promises";
import { createGossip, type GossipNode } from "hearsay/gossip";

const nodes: GossipNode[] = [];
let deliveries = 0;

while (nodes.length < 40) {
  const seeds = nodes.slice(0, 1).map(({ address }) => address);
  const gossip = createGossip({ bind: "127.0.0.1:0", seeds });
  gossip.topic<string>("news").subscribe(() => void deliveries++);
  await gossip.start();
  await gossip.ready();
  nodes.push(gossip);
}
console.log(`links per node: at most ${Math.max(...nodes.map((node) => node.peers().length))}`);

await nodes[39].topic<string>("news").publish("hello, all");
const isDone = () => deliveries >= nodes.length;
while (!isDone()) await sleep(10);
console.log(`"hello, all" reached ${deliveries} of ${nodes.length} nodes`);

// The publisher closes first, because `close` waits until a peer confirms its messages.
await nodes[39].close();
await Promise.all(nodes.map((node) => node.close()));
