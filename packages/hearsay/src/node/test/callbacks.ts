/** Every kind of listener that a node calls, for tests of what they have in common. */
import type { HearsayNode } from "../node.ts";

/** Gives `listener` to `node`, and triggers it: locally where possible, and otherwise through `peer`. */
type Trigger = (node: HearsayNode, listener: () => any, peer: HearsayNode) => unknown;

export const LISTENERS: Readonly<Record<string, Trigger>> = {
  on: (node, listener) => (node.on("update", listener), node.setTags({ on: "1" })),
  once: (node, listener, peer) => (node.once("update", listener), peer.setTags({ once: "1" })),
  subscriber: (node, listener) => (
    node.topic("own").subscribe(listener),
    node.topic("own").publish(1)
  ),
  async "subscriber to a peer"(node, listener, peer) {
    node.topic("far").subscribe(listener);
    await node.topic("far").ready();
    await peer.topic("far").publish(1);
  },
  onMissed(node, onMissed) {
    node.topic("lossy").subscribe(() => {}, { onMissed });
    node.topic("lossy").miss("b", 1);
  },
  map: (node, listener) => (node.map("map").watch(listener), node.map("map").set("k", 1)),
  set: (node, listener) => (node.set("set").watch(listener), node.set("set").add("k")),
  counter: (node, listener) => (node.counter("n").watch(listener), node.counter("n").add()),
  state: (node, listener) => (node.state.watch(listener), node.state.set("k", 1)),
  presence: (node, listener) => (node.presence("r").watch(listener), node.presence("r").track("k")),
  ring(node, listener) {
    node.ring("ring", { tags: { ring: "1" }, policy: "all" }).watch(listener);
    return node.setTags({ ring: "1" });
  },
  "channel up": (node, up, peer) => (node.channel("up", { up }), peer.channel("up")),
  "channel message"(node, message, peer) {
    node.channel("message", { message });
    return peer.channel("message").send(node.name, 1);
  },
  "channel down"(node, down, peer) {
    const other = peer.channel("down");
    node.channel("down", { down, up: () => other.close() });
  },
  "Serf event": (node, listener) => (node.serf.on("event", listener), node.serf.event("e")),
  "Serf query": (node, listener) => (node.serf.on("query", listener), node.serf.query("q")),
  "Serf ack": (node, listener) => node.serf.reach().onAck(listener),
  "aggregate value": (node, listener) => node.aggregate("value", listener),
  aggregate(node, listener, peer) {
    peer.aggregate("load", () => 1);
    node.aggregate("load", () => 1).subscribe(listener);
  },
  job: (node, listener) => node.single("job", listener, { policy: "all" }),
  "close hook": (node, listener) => (node.onClose("hook", listener), node.close()),
};
