/**
 * The envelope of a packet: checksum, compression, encryption and label.
 *
 *     0C  crc32 be  packet    to peers that speak memberlist's protocol 5 or later (`PMax`)
 *     packet                  to all other peers; receivers accept both forms
 *
 * Envelopes nest: `LabelledEnvelope` ▸ `SealedEnvelope` ▸ `CompressingEnvelope` ▸ `PlainEnvelope`.
 * @module
 */
import { DecodeError } from "../kernel/index.ts";
import { crc32 as portableCrc32, CRC_BYTES } from "./crc32.ts";
import type { Crc32 } from "./crc32.ts";
import type { LabelRule, Sealing } from "./envelope-settings.ts";
import { MIN_PAYLOAD_BYTES } from "./sealed-payload.ts";
import { TYPE_BYTE } from "./type-byte.ts";

export interface Envelope {
  /**
   * How datagrams are encrypted, so that streams can be encrypted in the same way. It is
   * `undefined` for a custom envelope.
   * @internal
   */
  readonly encryption?:
    | { readonly sealing: Sealing; readonly rule: LabelRule }
    | "none"
    | undefined;
  /** The number of bytes that `seal` may use before the packet. */
  readonly headroomBytes: number;
  /** The maximum number of bytes that `seal` adds before and after the packet, in total. */
  readonly overheadBytes: number;
  /**
   * The size of the datagram for a packet of `packetBytes`. It is exact, or an upper bound if the
   * envelope compresses.
   */
  sizeOf(packetBytes: number, checksum: boolean): number;
  /**
   * Returns the packet in a datagram, either as a view of the datagram or as new bytes.
   * @throws DecodeError
   */
  open(datagram: Uint8Array): Uint8Array;
  /**
   * Wraps the packet in `buffer[start, end)`, and returns the datagram as a view of the same
   * buffer. The buffer must have `headroomBytes` free before `start`, and
   * `overheadBytes - headroomBytes` after `end`. `checksum` adds a CRC, for peers that support it.
   */
  seal(buffer: Uint8Array, start: number, end: number, checksum: boolean): Uint8Array;
}

/** An envelope without encryption. It adds at most a checksum. */
export class PlainEnvelope implements Envelope {
  readonly headroomBytes: number = CRC_BYTES;
  readonly overheadBytes: number = CRC_BYTES;
  readonly #crc32: Crc32;

  constructor(crc32: Crc32 = portableCrc32) {
    this.#crc32 = crc32;
  }

  /** @internal */
  get encryption(): Envelope["encryption"] {
    // A subclass may add a cipher of its own.
    return this.constructor === PlainEnvelope ? "none" : undefined;
  }

  sizeOf(packetBytes: number, checksum: boolean): number {
    return packetBytes + (checksum ? CRC_BYTES : 0);
  }

  open(datagram: Uint8Array): Uint8Array {
    if (datagram.length === 0) throw new DecodeError("empty", "empty datagram");
    const first = datagram[0] as number;
    if (first === TYPE_BYTE.label)
      throw new DecodeError("unexpectedLabel", "the packet has a label, but this node has none");
    if (first === TYPE_BYTE.crc) return this.#openChecked(datagram);
    if (looksEncrypted(datagram))
      throw new DecodeError("encrypted", "the packet is encrypted, but this node has no key");
    return datagram;
  }

  seal(buffer: Uint8Array, start: number, end: number, checksum: boolean): Uint8Array {
    if (!checksum) return buffer.subarray(start, end);
    const crc = this.#crc32(buffer.subarray(start, end));
    const head = start - CRC_BYTES;
    buffer[head] = TYPE_BYTE.crc;
    buffer[head + 1] = crc >>> 24;
    buffer[head + 2] = crc >>> 16;
    buffer[head + 3] = crc >>> 8;
    buffer[head + 4] = crc;
    return buffer.subarray(head, end);
  }

  #openChecked(datagram: Uint8Array): Uint8Array {
    if (datagram.length < CRC_BYTES) throw new DecodeError("truncated", "truncated checksum");
    if (datagram.length === CRC_BYTES)
      throw new DecodeError("empty", "no payload after the checksum");
    const packet = datagram.subarray(CRC_BYTES);
    const [, a, b, c, d] = datagram as unknown as [number, number, number, number, number];
    const claimed = ((a << 24) | (b << 16) | (c << 8) | d) >>> 0;
    if (this.#crc32(packet) !== claimed) throw new DecodeError("badChecksum", "checksum mismatch");
    return packet;
  }
}

/**
 * An encrypted packet starts with 0 or 1, and so does a ping. In a ping, the next byte begins a
 * struct, which is a msgpack map, array or nil. Only 37 of the 256 byte values do that, so six of
 * seven encrypted packets are reported as "encrypted", and the rest as "malformed".
 */
function looksEncrypted(datagram: Uint8Array): boolean {
  if (datagram.length < MIN_PAYLOAD_BYTES || (datagram[0] as number) > 1) return false;
  const head = datagram[1] as number;
  const isStruct = (head & 0xe0) === 0x80 || head === 0xc0 || (head >= 0xdc && head <= 0xdf);
  return !isStruct;
}
