/**
 * Decides whether a dial needs the handshake.
 * @module
 */
import type { HandshakeUse } from "../codec/index.ts";
import { HAS_HANDSHAKE, NO_CHANNELS, NO_PEER } from "../kernel/index.ts";
import type { Address, PeerId, Peers } from "../kernel/index.ts";

/**
 * Returns whether a stream to `to` must, may or must not use the handshake. A hearsay node that
 * does not advertise the handshake is still offered it, because the node may just have restarted
 * with the handshake.
 * @param raw whether the stream uses memberlist's protocol
 */
export function handshakeWith(
  peers: Peers,
  members: Pick<ReadonlySet<PeerId>, "has">,
  to: Address,
  raw: boolean,
): HandshakeUse {
  const peer = peers.at(to);
  if (peer === NO_PEER) return "optional";
  // This is a join. A node without the handshake may have taken the address of a former member.
  if (raw && !members.has(peer)) return "optional";
  if (peers.understands(peer, HAS_HANDSHAKE)) return "required";
  return raw && peers.channelsOf(peer) === NO_CHANNELS ? "none" : "optional";
}
