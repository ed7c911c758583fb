/**
 * The name and address by which the messages of overlays refer to a peer.
 * @module
 */
import { address, optional, record, text, uint32 } from "../../core/codec/index.ts";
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

export interface ZonedEntry extends PeerEntry {
  /** A hash of the name of the peer's zone, if the sender knows it. */
  readonly zone?: number | undefined;
}

/** An entry without a zone has the same encoding as `PEER_ENTRY`. */
export const ZONED_ENTRY: Field<ZonedEntry> = record<ZonedEntry>(
  { name: text(MAX_NAME_BYTES), address: address(), zone: optional(uint32()) },
  1,
);

export function entryOf(peer: PeerId, peers: Peers): PeerEntry {
  return { name: peers.nameOf(peer), address: peers.addressOf(peer) };
}
