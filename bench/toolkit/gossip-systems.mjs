/**
 * Starts the systems that `gossip.mjs` compares. The ports are fixed, because each system has its own network.
 * @module
 */
import { randomBytes } from "node:crypto";
import { resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { startBroker } from "../harness/broker.mjs";
import { startRelayTree } from "./relay-floor.mjs";

const FIRST_PORT = 10_000;
const TOPIC = "bench";
const THIS_CHECKOUT = resolve(import.meta.dirname, "../..");

async function startEach(count, start) {
  const nodes = [];
  for (let i = 0; i < count; i++) nodes.push(await start(i, nodes));
  return nodes;
}

const hearsay = (entry, create) => async (count, onMessage, checkout) => {
  const library = await import(
    pathToFileURL(resolve(checkout, "packages/hearsay/dist", entry)).href
  );
  const secret = randomBytes(32).toString("base64");
  const nodes = await startEach(count, async (i) => {
    const name = `node-${i}`;
    const seeds = i === 0 ? [] : [`127.0.0.1:${FIRST_PORT}`];
    const node = library[create]({ name, bind: `127.0.0.1:${FIRST_PORT + i}`, seeds, secret });
    const topic = node.topic(TOPIC, { encoding: library.bytesEncoding });
    topic.subscribe(({ origin, value }) => origin !== name && onMessage(value));
    await node.start();
    await node.ready();
    return topic;
  });
  return { nodes };
};

const gossipsub = (policy) => async (count, onMessage) => {
  if (Number.parseInt(process.versions.node, 10) < 22) {
    throw new Error(
      "gossipsub needs Node.js 22: use that version, or omit gossipsub from --systems",
    );
  }
  const { startGossipsub } = await import("../gossipsub/peer.mjs");
  const nodes = await startEach(count, (i, earlier) => {
    const port = FIRST_PORT + i;
    return startGossipsub({ own: port, advertised: port }, earlier, onMessage, policy);
  });
  // Gossipsub does not batch, so a longer queue would only prolong its turns.
  return { nodes, windowDeliveries: 1000 };
};

async function nats(count, onMessage) {
  const { connect } = await import("nats");
  const broker = await startBroker("nats-server", ["--addr", "127.0.0.1"]);
  process.on("exit", () => void broker.end());
  const nodes = await startEach(count, async () => {
    const client = await connect({
      servers: `127.0.0.1:${broker.port}`,
      noEcho: true,
      noAsyncTraces: true,
      waitOnFirstConnect: true,
    });
    client.subscribe(TOPIC, { callback: (_, { data }) => onMessage(data) });
    await client.flush();
    return { publish: (payload) => client.publish(TOPIC, payload) };
  });
  return { nodes, broker };
}

const SYSTEMS = {
  gossip: hearsay("gossip.js", "createGossip"),
  topics: hearsay("index.js", "createNode"),
  nats,
  gossipsub: gossipsub("StrictNoSign"),
  "gossipsub-signed": gossipsub("StrictSign"),
  floor: async (count, onMessage) => ({ nodes: await startRelayTree(count, onMessage) }),
};

/** Resolves with `nodes`, which can each `publish`. All other nodes then call `onMessage`. */
export function startSystem(system, count, onMessage) {
  const [name, checkout = THIS_CHECKOUT] = system.split("@");
  if (!Object.hasOwn(SYSTEMS, name)) {
    throw new Error(`no system is named ${name}; there are ${Object.keys(SYSTEMS).join(", ")}`);
  }
  return SYSTEMS[name](count, onMessage, checkout);
}
