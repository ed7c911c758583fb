import { PeerTable } from "../../../core/composition/index.ts";
import type { PeerId } from "../../../core/kernel/index.ts";

/** Frees a peer with its last reference, so that any later use of its id throws. */
export class TestPeers extends PeerTable {
  override release(peer: PeerId): void {
    super.release(peer);
    this.sweep();
  }
}
