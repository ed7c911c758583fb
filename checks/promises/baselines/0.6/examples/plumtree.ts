// Plumtree over HyParView on real sockets, as in the two papers. No node has a member list.
// docs/protocols/plumtree.md explains it.
import { Plumtree } from "hearsay/broadcast";
import { NodeMachine, PeerTable } from "hearsay/composition";
import { nodePorts } from "hearsay/node";
import { HyParView, type Contact } from "hearsay/overlay";
import { Driver } from "hearsay/runtime";

// Real time: the polling interval.
const pause = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms));

async function start(name: string, contact?: Contact) {
  const { clock, rng, transport } = nodePorts();
  const received: number[] = [];
  const driver = new Driver<HyParView | Plumtree>({
    transport: transport("127.0.0.1", 0),
    clock,
    rng,
    onEvent: (event) => event.type === "delivered" && received.push(event.number),
    onTrouble: console.error,
  });
  const address = await driver.bind();
  const peers = new PeerTable();
  const overlay = new HyParView({ self: { name, address }, peers });
  const tree = new Plumtree({ name, epoch: clock.epochSeconds() });
  driver.start(new NodeMachine({ name, address, peers, tenants: [overlay, tree] }));
  if (contact) driver.command("hyparview", { type: "join", contacts: [contact] });
  return { name, address, driver, tree, received };
}

const nodes = [await start("n0")];
for (let i = 1; i < 12; i++) nodes.push(await start(`n${i}`, nodes[0]));

// A message reaches only the nodes that are linked at that time, so publish until all have joined.
const payload = new TextEncoder().encode("hello");
const hasReachedAll = (number: number) => nodes.every(({ received }) => received.includes(number));
const hasLazyLinks = () => nodes.some(({ tree }) => tree.lazy.length > 0);
while (!nodes[0].received.some(hasReachedAll) || !hasLazyLinks()) {
  nodes[0].driver.command("plumtree", { type: "publish", topic: "news", payload });
  await pause(50);
}
console.log(`a message has reached all ${nodes.length} nodes`);
console.log("duplicates have pruned links, which now carry only announcements");
const twice = nodes.filter(({ received }) => new Set(received).size < received.length);
console.log(`nodes that delivered a message twice: ${twice.length}`);

await Promise.all(nodes.map(({ driver }) => driver.stop()));
