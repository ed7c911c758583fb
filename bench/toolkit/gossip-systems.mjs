/**
 * The message systems that `gossip.mjs` compares. Each system resolves with its `nodes`. When one
 * node's `publish` is called, all other nodes call `onMessage`.
 * @module
 */
import { startEach, startHearsay, startNats } from "./bench-nodes.mjs";
import { startRelayTree } from "./relay-floor.mjs";

const TOPIC = "bench";

const hearsay = (create) => async (scene) => ({
  nodes: await startHearsay(create, scene, (node, library) => {
    const topic = node.topic(TOPIC, { encoding: library.bytesEncoding });
    topic.subscribe(({ origin, value }) => origin !== node.name && scene.onMessage(value));
    return topic;
  }),
});

const gossipsub =
  (policy) =>
  async ({ count, ports, onMessage }) => {
    const { startGossipsub } = await import("../gossipsub/peer.mjs");
    const nodes = await startEach(count, (i, earlier) =>
      startGossipsub(ports(i), earlier, onMessage, policy),
    );
    // Gossipsub does not batch, so a larger window would only prolong its measurements. The full
    // warm-up would take ten minutes with gossipsub, and its message cache is full after 5 s.
    return { nodes, windowDeliveries: 1000, maxWarmUpMs: 10_000 };
  };

const nats = (scene) =>
  startNats([], scene, async (client) => {
    client.subscribe(TOPIC, { callback: (_, { data }) => scene.onMessage(data) });
    await client.flush();
    return { publish: (payload) => client.publish(TOPIC, payload) };
  });

export const MESSAGE_SYSTEMS = {
  gossip: hearsay("createGossip"),
  topics: hearsay("createNode"),
  nats,
  gossipsub: gossipsub("StrictNoSign"),
  "gossipsub-signed": gossipsub("StrictSign"),
  floor: async ({ count, ports, onMessage }) => ({
    nodes: await startRelayTree(count, ports(0), onMessage),
  }),
};
