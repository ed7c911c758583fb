/**
 * The first handshake message, the offer, is sent as an extra field of memberlist's TCP ping.
 *
 * Serf and memberlist skip the field and answer with an ack. So they log no error, and
 * the dialer gets authenticated proof that the peer does not support the handshake.
 * @see docs/wire/handshake.md
 * @module
 */
import { DecodeError } from "../kernel/index.ts";
import { bytes, uint32 } from "./field.ts";
import type { Field } from "./field.ts";
import { HANDSHAKE_MESSAGE_BYTES } from "./noise-handshake.ts";
import { Reader } from "./reader.ts";
import { StreamInflater } from "./stream-inflater.ts";
import { named, struct } from "./struct.ts";
import { TYPE_BYTE } from "./type-byte.ts";
import { Writer } from "./writer.ts";

interface Offer {
  readonly seq: number;
  readonly message: Uint8Array | undefined;
}

/** This struct also decodes an ack, which has the same field `SeqNo`. */
const OFFER: Field<Offer> = /* @__PURE__ */ struct<Offer>({
  seq: named("SeqNo", uint32()),
  message: named("Noise", bytes(HANDSHAKE_MESSAGE_BYTES)),
});

export function writeOffer(message: Uint8Array): Uint8Array {
  const offer = { seq: seqOf(message), message };
  const writer = new Writer(new Uint8Array(1 + OFFER.sizeOf(offer)));
  writer.uint8(TYPE_BYTE.ping);
  OFFER.write(writer, offer);
  return writer.bytes;
}

/** Returns the handshake message in a stream's plaintext, if there is one. */
export function readOffer(plain: Uint8Array): Uint8Array | undefined {
  const message = read(TYPE_BYTE.ping, plain)?.message;
  return message?.length === 0 ? undefined : message;
}

/**
 * Whether the plaintext is the ack of the offer that carried this handshake message.
 * @throws DecodeError
 */
export function isAckOf(message: Uint8Array, plain: Uint8Array): boolean {
  let ack = plain;
  if (plain[0] === TYPE_BYTE.compress) {
    new StreamInflater().push(plain, (inflated) => void (ack = inflated.slice()));
  }
  return read(TYPE_BYTE.ack, ack)?.seq === seqOf(message);
}

/**
 * Derives the ping's sequence number from the ephemeral key, so that a recorded ack cannot answer a
 * different offer. The top bit is set to keep the number above those of real probes.
 */
function seqOf(message: Uint8Array): number {
  return (new DataView(message.buffer, message.byteOffset).getUint32(0) | 0x8000_0000) >>> 0;
}

function read(type: number, plain: Uint8Array): Offer | undefined {
  try {
    return plain[0] === type ? OFFER.read(new Reader(plain, 1)) : undefined;
  } catch (error) {
    if (error instanceof DecodeError) return undefined;
    throw error;
  }
}
