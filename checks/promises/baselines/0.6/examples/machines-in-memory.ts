// Two nodes run SWIM without sockets, clocks or timers.
// Each call gives a node one input and returns its effects. The same inputs cause the same effects.
import { NodeMachine, PeerTable, RecordedNodeEffects, type NodeInput } from "hearsay/composition";
import { incarnation, instant, parseAddress, Sfc32, streamId, type Instant } from "hearsay/kernel";
import { Membership, type MembershipCommand } from "hearsay/membership";

const addresses = { ann: parseAddress("10.0.0.1:7946"), bob: parseAddress("10.0.0.2:7946") };

function makeNode(name: "ann" | "bob") {
  const peers = new PeerTable();
  const membership = new Membership({
    name,
    address: addresses[name],
    peers,
    tags: new Map(),
    config: { preset: "local" },
    firstIncarnation: incarnation(1),
    now: instant(0),
  });
  const machine = new NodeMachine({ name, address: addresses[name], peers, tenants: [membership] });
  const rng = new Sfc32(name.length, name.charCodeAt(0));
  const effects = new RecordedNodeEffects();
  const tick = (input: NodeInput, now: Instant) => {
    machine.handle(input, now, rng, effects);
    return effects.take();
  };
  return { name, machine, membership, tick };
}

const nodes = { ann: makeNode("ann"), bob: makeNode("bob") };
type Node = typeof nodes.ann;

// Whatever one node sends becomes an input of the other node.
const inbox: [Node, NodeInput][] = [];
let now = instant(0);

function give(node: Node, input: NodeInput) {
  const far = node === nodes.ann ? nodes.bob : nodes.ann;
  const from = node.machine.address;
  for (const effect of node.tick(input, now)) {
    if (effect.type === "notify") {
      const { type } = effect.event;
      if (type === "join" || type === "leave") console.log(`${now} ms: ${node.name} emits ${type}`);
      continue;
    }
    if (effect.type === "datagram") {
      const bytes = new Uint8Array(effect.packet.size);
      effect.packet.encodeInto(bytes, 0);
      inbox.push([far, { type: "datagram", from, bytes }]);
      continue;
    }
    // A stream has a positive number at the node that opened it, and a negative number at its peer.
    const stream = streamId(-effect.stream);
    if (effect.type === "open") {
      inbox.push([far, { type: "accepted", stream, from }]);
      inbox.push([node, { type: "opened", stream: effect.stream }]);
    } else if (effect.type === "write") {
      inbox.push([far, { type: "chunk", stream, bytes: effect.bytes }]);
      inbox.push([node, { type: "writable", stream: effect.stream }]);
    } else if (effect.type === "finish") inbox.push([far, { type: "ended", stream }]);
    else inbox.push([far, { type: "failed", stream, reason: "reset" }]);
  }
}

function ask(node: Node, command: MembershipCommand) {
  give(node, { type: "command", tenant: "membership", command });
}

function runUntil(end: number) {
  for (;;) {
    for (let entry = inbox.shift(); entry; entry = inbox.shift()) give(...entry);
    const [next] = Object.values(nodes).toSorted((a, b) => a.machine.deadline - b.machine.deadline);
    if (next.machine.deadline > end) break;
    now = instant(Math.max(now, next.machine.deadline));
    give(next, { type: "timeout" });
  }
  now = instant(end);
}

for (const node of Object.values(nodes)) give(node, { type: "start" });
ask(nodes.bob, { type: "join", id: 1, addresses: [addresses.ann] });
runUntil(5000);

ask(nodes.bob, { type: "leave", id: 2 });
runUntil(6000);
console.log(`ann sees bob's state as ${nodes.ann.membership.member("bob")?.state}`);
