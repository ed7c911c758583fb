/**
 * The name and address by which the messages of overlays refer to a peer.
 * @module
 */
import { address, record, text } from "../../core/codec/index.ts";
import type { Field } from "../../core/codec/index.ts";
import { MAX_NAME_BYTES } from "../../core/kernel/index.ts";
import type { Address, PeerId, Peers } from "../../core/kernel/index.ts";

export interface PeerEntry {
  readonly name: string;
  readonly address: Address;
}

export const PEER_ENTRY: Field<PeerEntry> = record<PeerEntry>({
  name: text(MAX_NAME_BYTES),
  address: address(),
});

export function entryOf(peer: PeerId, peers: Peers): PeerEntry {
  return { name: peers.nameOf(peer), address: peers.addressOf(peer) };
}
