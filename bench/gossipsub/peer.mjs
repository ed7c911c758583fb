// A js-libp2p node with gossipsub, Noise and yamux, for toolkit/gossip.mjs.
import { noise } from "@chainsafe/libp2p-noise";
import { yamux } from "@chainsafe/libp2p-yamux";
import { gossipsub } from "@libp2p/gossipsub";
import { identify } from "@libp2p/identify";
import { tcp } from "@libp2p/tcp";
import { createLibp2p } from "libp2p";

/**
 * The number of peers to dial, which is gossipsub's mesh degree. libp2p does not discover peers by
 * itself.
 */
const DIALS = 6;

export async function startGossipsub(
  { own, advertised },
  earlier,
  onMessage,
  globalSignaturePolicy,
) {
  // All nodes share one IP address, which libp2p would rate-limit and penalize.
  const scoreParams = { IPColocationFactorWeight: 0 };
  const node = await createLibp2p({
    connectionManager: { inboundConnectionThreshold: 1e4, maxIncomingPendingConnections: 1e3 },
    addresses: {
      listen: [`/ip4/127.0.0.1/tcp/${own}`],
      announce: [`/ip4/127.0.0.1/tcp/${advertised}`],
    },
    transports: [tcp()],
    connectionEncrypters: [noise()],
    streamMuxers: [yamux()],
    services: { identify: identify(), pubsub: gossipsub({ scoreParams, globalSignaturePolicy }) },
  });
  const { pubsub } = node.services;
  pubsub.subscribe("bench");
  pubsub.addEventListener("message", ({ detail }) => onMessage(detail.data));
  const candidates = [...earlier];
  for (let i = 0; i < DIALS && candidates.length > 0; i++) {
    const [peer] = candidates.splice(Math.floor(Math.random() * candidates.length), 1);
    await node.dial(peer.address);
  }
  return { address: node.getMultiaddrs(), publish: (bytes) => pubsub.publish("bench", bytes) };
}
