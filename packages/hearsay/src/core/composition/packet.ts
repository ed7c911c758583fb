/**
 * An outgoing packet holds messages and their exact sizes. It is encoded only when the bytes are
 * needed. Several messages are encoded as a memberlist compound message.
 *
 *     one message        [message]
 *     several messages   [07 count][length u16 be × count][message]…[message]
 * @module
 */
import { compoundHeaderSize, writeCompoundHeader } from "../codec/index.ts";
import type { Message, MessageType } from "../kernel/index.ts";

/** One message to send. It may be in several packets. */
export class Outgoing {
  readonly wire: MessageType;
  readonly message: Message;
  /** The exact size on the wire, in bytes. */
  readonly size: number;

  constructor(wire: MessageType, message: Message) {
    this.wire = wire;
    this.message = message;
    this.size = wire.sizeOf(message);
  }

  /** The encoded message. */
  get bytes(): Uint8Array {
    const bytes = new Uint8Array(this.size);
    this.encodeInto(bytes, 0);
    return bytes;
  }

  /** Writes the message at `offset`, and returns the end offset. The bytes are not cached. */
  encodeInto(target: Uint8Array, offset: number): number {
    return this.wire.encodeInto(this.message, target, offset);
  }
}

const NO_MORE: readonly Outgoing[] = [];

/** A packet of one or more messages. */
export class Packet {
  readonly first: Outgoing;
  readonly more: readonly Outgoing[];
  /** The exact size on the wire in bytes, without the envelope. */
  readonly size: number;

  constructor(first: Outgoing, more: readonly Outgoing[] = NO_MORE) {
    this.first = first;
    this.more = more;
    let size = packetOverhead(1 + more.length) + first.size;
    for (const part of more) size += part.size;
    this.size = size;
  }

  /** The messages of the packet, in order. */
  get parts(): readonly Outgoing[] {
    return [this.first, ...this.more];
  }

  /** Writes the packet at `offset`, and returns the end offset. */
  encodeInto(target: Uint8Array, offset: number): number {
    let at = offset;
    if (this.more.length > 0) {
      const sizes = this.parts.map((part) => part.size);
      at = writeCompoundHeader(sizes, target, at);
    }
    at = this.first.encodeInto(target, at);
    for (const part of this.more) at = part.encodeInto(target, at);
    return at;
  }
}

/** Header bytes of a packet with `parts` messages. */
export function packetOverhead(parts: number): number {
  return parts > 1 ? compoundHeaderSize(parts) : 0;
}
