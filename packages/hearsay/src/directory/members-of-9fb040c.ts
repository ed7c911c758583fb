/**
 * The living members of 9fb040c and before. They have no directory, so any name may be open there.
 * @module
 */
import type { PeerId, Peers } from "../kernel/index.ts";

export class UnlistedOf9fb040c {
  readonly peers: Set<PeerId> = new Set();

  /** Takes a member without a directory. Plain memberlist and Serf have no channels, and open no names. */
  add(peer: PeerId, peers: Peers): void {
    if (peers.channelsOf(peer) !== 0) this.peers.add(peer);
  }
}
