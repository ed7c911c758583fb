/**
 * The peer table as the application's protocols see it. A node without the option `name` is named
 * after its address, without the per-process suffix that its name has on the wire.
 * @module
 */
import { ForwardedPeers } from "../../../core/composition/index.ts";
import { nameWithoutProcessId, NO_PEER } from "../../../core/kernel/index.ts";
import type { Address, PeerId } from "../../../core/kernel/index.ts";

export class ApplicationPeers extends ForwardedPeers {
  override nameOf(peer: PeerId): string {
    return nameWithoutProcessId(super.nameOf(peer));
  }

  override firstNamed(name: string): PeerId {
    const peer = this.at(name as Address);
    return peer !== NO_PEER && this.nameOf(peer) === name ? peer : super.firstNamed(name);
  }

  override intern(name: string, address: Address): PeerId {
    const peer = name === address ? this.firstNamed(name) : NO_PEER;
    return super.intern(peer === NO_PEER ? name : super.nameOf(peer), address);
  }
}
