/**
 * The addressee message, which names the intended receiver of a packet that carries gossip.
 *
 *     datagram   08 6e 01 [to]        the first or second message of the packet
 *
 * When a member has crashed, a node of another cluster may take over its address before the other
 * members notice. That node sees that the packet is not addressed to it, and ignores the gossip,
 * which would otherwise merge the two clusters. Only nodes with the capability `ADDRESSED` get this
 * message.
 * @module
 */
import { channelMessage, uint32 } from "../../core/codec/index.ts";
import type { WireMessage } from "../../core/codec/index.ts";
import { registeredChannel } from "../../core/kernel/index.ts";
import type { Channel } from "../../core/kernel/index.ts";

/** The capability to read addressee messages. */
export const ADDRESSED: Channel = registeredChannel("addressed");

export interface Addressee {
  readonly type: "addressee";
  /** The `nameHash` of the receiver's name. */
  readonly to: number;
}

export const ADDRESSEE: WireMessage<Addressee> = channelMessage<Addressee>(
  ADDRESSED,
  1,
  "addressee",
  { to: uint32() },
);

/** Returns a 32-bit hash of a name, computed with FNV-1a over its UTF-16 code units. */
export function nameHash(name: string): number {
  let hash = 0x811c_9dc5;
  for (let i = 0; i < name.length; i++) hash = Math.imul(hash ^ name.charCodeAt(i), 0x0100_0193);
  return hash >>> 0;
}
