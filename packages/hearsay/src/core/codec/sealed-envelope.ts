/**
 * Encrypts and authenticates packets.
 *
 *     [payload [ CRC ] packet ]           the whole datagram, or the part after its label
 *
 * Decryption tries every key. Encryption uses the primary key, and works in place. The envelope
 * does not prevent replay attacks: see docs/internals/encryption.md.
 * @module
 */
import { DecodeError } from "../kernel/index.ts";
import {
  PAYLOAD_HEAD_BYTES,
  openPayload,
  payloadOverhead,
  payloadSize,
  sealPayload,
} from "./sealed-payload.ts";
import type { Envelope } from "./envelope.ts";
import type { Sealing } from "./envelope-settings.ts";
import { TYPE_BYTE } from "./type-byte.ts";

export type { Sealing } from "./envelope-settings.ts";

/** Whether a node offers and advertises the handshake. */
export function hasHandshake(sealing: Sealing | undefined): boolean {
  return sealing?.noise !== undefined && sealing.verifyOutgoing;
}

export class SealedEnvelope implements Envelope {
  readonly headroomBytes: number;
  readonly overheadBytes: number;
  readonly #sealing: Sealing;
  readonly #label: Uint8Array;
  readonly #inner: Envelope;

  /** `label` is authenticated with every packet. `LabelledEnvelope` writes it. */
  constructor(sealing: Sealing, label: Uint8Array, inner: Envelope) {
    const { verifyOutgoing, version } = sealing;
    this.#sealing = sealing;
    this.#label = label;
    this.#inner = inner;
    this.headroomBytes = inner.headroomBytes + (verifyOutgoing ? PAYLOAD_HEAD_BYTES : 0);
    this.overheadBytes = inner.overheadBytes + (verifyOutgoing ? payloadOverhead(version) : 0);
  }

  /** @internal */
  get encryption(): Envelope["encryption"] {
    return { sealing: this.#sealing, rule: { label: this.#label, skipInboundCheck: false } };
  }

  sizeOf(packetBytes: number, checksum: boolean): number {
    const { verifyOutgoing, version } = this.#sealing;
    const inner = this.#inner.sizeOf(packetBytes, checksum);
    return verifyOutgoing ? payloadSize(version, inner) : inner;
  }

  open(datagram: Uint8Array): Uint8Array {
    const { keyring, verifyIncoming } = this.#sealing;
    let plain: Uint8Array;
    try {
      const { keys, noteUse, marks } = keyring;
      plain = openPayload(datagram, 0, datagram.length, keys, this.#label, noteUse, marks);
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      if (!verifyIncoming) return this.#inner.open(datagram);
      throw refusalOf(datagram, error);
    }
    return this.#inner.open(plain);
  }

  seal(buffer: Uint8Array, start: number, end: number, checksum: boolean): Uint8Array {
    const { verifyOutgoing, version, keyring, nonces } = this.#sealing;
    const inner = this.#inner.seal(buffer, start, end, checksum);
    if (!verifyOutgoing) return inner;
    const from = inner.byteOffset - buffer.byteOffset;
    const to = from + inner.length;
    const sealedEnd = sealPayload(buffer, from, to, version, keyring.primary, nonces, this.#label);
    return buffer.subarray(from - PAYLOAD_HEAD_BYTES, sealedEnd);
  }
}

/** Returns the error that best explains why a packet could not be decrypted. */
function refusalOf(datagram: Uint8Array, error: DecodeError): DecodeError {
  const [first = 0, second = 0, third = 0, ...name] = datagram.subarray(0, 7);
  if (first === TYPE_BYTE.label)
    return new DecodeError("unexpectedLabel", "the packet has a label, but this node has none");
  // The message types 0 and 1 look like encryption versions. An unencrypted message continues with
  // a small map and a field name, which a random nonce hardly ever matches.
  const isName = /^[A-Z][A-Za-z]{3}$/u.test(String.fromCharCode(...name));
  const isNamedMap = (second & 0xf0) === 0x80 && (third & 0xe0) === 0xa0 && isName;
  const isPlain = first > 1 ? first <= TYPE_BYTE.err : isNamedMap;
  return isPlain ? new DecodeError("notEncrypted", "the packet is not encrypted") : error;
}
