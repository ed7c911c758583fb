/**
 * The addressee message: it names the intended receiver of a packet with gossip.
 *
 *     datagram   08 6e 01 [to]        the first message of the packet, or the second
 *
 * When a member has crashed, a node of another cluster may take its address before the others
 * notice. That node sees that the packet is not for it, and ignores the gossip, which would merge
 * the two clusters. Only nodes with the capability `ADDRESSED` get this message.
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
  /** See `nameHash`. */
  readonly to: number;
}

export const ADDRESSEE: WireMessage<Addressee> = channelMessage<Addressee>(
  ADDRESSED,
  1,
  "addressee",
  { to: uint32() },
);

/** 32 bits of a name: FNV-1a over its UTF-16 units. */
export function nameHash(name: string): number {
  let hash = 0x811c_9dc5;
  for (let i = 0; i < name.length; i++) hash = Math.imul(hash ^ name.charCodeAt(i), 0x0100_0193);
  return hash >>> 0;
}
