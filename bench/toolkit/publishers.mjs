/**
 * Compares the default protocols of `createGossip` with flooding, in a `Crowd` that has many
 * publishers.
 *
 *     npm run build
 *     node bench/toolkit/publishers.mjs [nodes=1000] [seconds=24] [Plumtree's options as JSON…]
 *
 * All nodes join through one seed at the same time. Then 20 nodes each publish 4 KB once per
 * second. Each hop takes 5 to 15 ms, and bandwidth is unlimited, which favours flooding. The count
 * of payloads includes those that the repair protocol sends. The figures for the whole run include
 * the floods that build the trees, but the figures for its second half do not.
 * @module
 */
import { Flood } from "../../packages/hearsay/build/hearsay/src/gossip/flood/index.js";
import {
  GOSSIP_HYPARVIEW,
  HyParView,
} from "../../packages/hearsay/build/hearsay/src/gossip/hyparview/index.js";
import {
  GOSSIP_PLUMTREE,
  Plumtree,
} from "../../packages/hearsay/build/hearsay/src/gossip/plumtree/index.js";
import { Repaired } from "../../packages/hearsay/build/hearsay/src/gossip/repair/index.js";
import { Crowd } from "hearsay/sim";

const PUBLISHERS = 20;
const [nodes = "1000", duration = "24", ...variants] = process.argv.slice(2);

function flood({ name }) {
  return new Flood({ name, epoch: 0 });
}

function plumtree(options) {
  const config = { ...GOSSIP_PLUMTREE, ...options };
  return ({ name, peers }, overlay) => {
    const tree = new Plumtree({
      name,
      epoch: 0,
      peers,
      config,
      kept: (id) => repaired.log.get(id),
    });
    const repaired = new Repaired(tree, { sampler: overlay.active, overlay: overlay.name });
    return repaired;
  };
}

function payloadsOf(message) {
  if (message.type === "delta") return message.publications.map(({ payload }) => payload);
  return message.payloads ?? (message.payload === undefined ? [] : [message.payload]);
}

/** Returns the number of copies sent and the delivery latencies of each publication. */
function run(broadcaster, seconds) {
  // A crowd passes payloads by reference, so a payload identifies its publication.
  const publications = new Map();
  const crowd = new Crowd({
    seed: 1,
    size: Number(nodes),
    latencyMs: [5, 15],
    tenants: (context) => {
      const { name, peers } = context;
      const self = { name, address: peers.addressOf(context.self) };
      const overlay = new HyParView({ self, peers, config: GOSSIP_HYPARVIEW });
      return [overlay, broadcaster(context, overlay)];
    },
    onMessage: (_from, _to, message) => {
      for (const payload of payloadsOf(message)) publications.get(payload).copies++;
    },
    onEvent: (node, { type, payload }) => {
      const publication = type === "delivered" ? publications.get(payload) : undefined;
      if (publication === undefined || publication.node === node) return;
      publication.latencies.push(crowd.now - publication.at);
    },
  });
  const contacts = [{ address: crowd.peers.addressOf(crowd.live[0]) }];
  for (const node of crowd.live) crowd.command(node, "hyparview", { type: "join", contacts });
  crowd.run(20_000);
  for (let i = 0; i < seconds * PUBLISHERS; i++) {
    const node = crowd.live[Math.floor(((i % PUBLISHERS) * crowd.live.length) / PUBLISHERS)];
    const payload = new Uint8Array(4096);
    publications.set(payload, { node, at: crowd.now, copies: 0, latencies: [] });
    crowd.command(node, crowd.tenant(node, 1).name, { type: "publish", topic: "t", payload });
    crowd.run(1000 / PUBLISHERS);
  }
  crowd.run(5000);
  return [...publications.values()];
}

function report(title, publications) {
  const latencies = Float64Array.from(publications.flatMap((one) => one.latencies)).toSorted();
  const copies = publications.reduce((sum, one) => sum + one.copies, 0);
  const [p50, p99, max] = [0.5, 0.99, 1].map((share) =>
    Math.round(latencies[Math.floor(share * (latencies.length - 1))]),
  );
  const missed = publications.length * (Number(nodes) - 1) - latencies.length;
  const cost = (copies / latencies.length).toFixed(3);
  console.log(
    `${title}: ${cost} payloads per delivery, p50 ${p50} ms, p99 ${p99} ms, max ${max} ms, ${missed} missed`,
  );
}

// Flooding has no trees to build, so a short run is representative.
report("flooding", run(flood, 3));
for (const options of variants.length > 0 ? variants : ["{}"]) {
  const publications = run(plumtree(JSON.parse(options)), Number(duration));
  report(`Plumtree ${options}, whole run`, publications);
  report(`Plumtree ${options}, second half`, publications.slice(publications.length / 2));
}
