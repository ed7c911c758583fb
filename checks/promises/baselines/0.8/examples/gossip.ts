// The smallest gossip program: two nodes on real sockets share a typed topic.
// docs/gossip.md explains gossip nodes.
import { createGossip } from "hearsay/gossip";

const ann = createGossip({ bind: "127.0.0.1:0" });
const received = new Promise<string>((resolve) => {
  ann.topic<string>("news").subscribe(({ value }) => resolve(value));
});
await ann.start();

const bob = createGossip({ bind: "127.0.0.1:0", seeds: [ann.address] });
await bob.start();
await bob.topic<string>("news").publish("hello");
console.log(`ann receives: ${await received}`);

// The publisher closes first, because `close` waits until a peer confirms its messages.
await bob.close();
await ann.close();
