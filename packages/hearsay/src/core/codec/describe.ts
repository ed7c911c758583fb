/**
 * Describes the contents of a packet or a stream, layer by layer, as plain JSON for debugging.
 *
 *     F4 label ▸ 00|01 encrypted ▸ 0C checksum ▸ compress ▸ compound ▸ messages      a packet
 *     F4 label ▸ 0A encrypted ▸ compress ▸ one message                               a stream
 *
 * Fields are shown under their wire names, and user messages are shown as bytes. Unlike a node,
 * these functions throw at the first unreadable message. They apply the same limits as a node:
 * `DEFAULT_LAYER_LIMITS` for packets, and memberlist's limits for streams.
 * @see docs/wire/memberlist.md
 * @module
 */
import { DecodeError } from "../kernel/index.ts";
import { NONCE_BYTES } from "./aead.ts";
import type { AeadKey } from "./aead.ts";
import { CRC_BYTES, crc32 } from "./crc32.ts";
import { describeMessage, describeStreamMessage } from "./describe-message.ts";
import type { TagsOf } from "./describe-message.ts";
import { describeText } from "./describe-value.ts";
import type { Description } from "./describe-value.ts";
import { NO_BYTES } from "./field.ts";
import { labelBytes } from "./label.ts";
import { MIN_PAYLOAD_BYTES, openPayload } from "./sealed-payload.ts";
import { FRAME_HEADER_BYTES, readLength } from "./sealed-sequence.ts";
import { MAX_SEALED_STREAM_BYTES } from "./stream-opener.ts";
import { TYPE_BYTE } from "./type-byte.ts";

/** A key to try, and the base64 string to show if the key decrypts the data. */
export interface DescribeKey {
  readonly base64: string;
  readonly key: AeadKey;
}

/** Options of `describePacket` and `describeStream`. */
export interface DescribeOptions {
  /** Keys for encrypted packets. @default none: encrypted packets are an error */
  readonly keys?: readonly DescribeKey[];
  /**
   * The expected label. If the bytes contain no label, as in the reply on a stream, this label is
   * used only for decryption.
   * @default the label in the bytes
   */
  readonly label?: string;
  /**
   * Extracts the tags to show next to a member's metadata. It may throw a `DecodeError`.
   * @default tags are not shown
   */
  readonly tagsOf?: TagsOf;
}

/**
 * Describes the layers and messages of a datagram.
 * @param datagram the whole datagram
 * @throws DecodeError for the first part that cannot be decoded
 */
export function describePacket(datagram: Uint8Array, options: DescribeOptions = {}): Description {
  return describeLabelled(datagram, options, describeSealedPacket);
}

/**
 * Describes the first message of a stream.
 * @param bytes what one side of a connection sent, from its first byte; anything after the
 *   message is ignored
 * @throws DecodeError for the first part that cannot be decoded
 */
export function describeStream(bytes: Uint8Array, options: DescribeOptions = {}): Description {
  return describeLabelled(bytes, options, describeSealedStream);
}

type DescribeInner = (
  bytes: Uint8Array,
  label: Uint8Array,
  options: DescribeOptions,
) => Description;

function describeLabelled(
  bytes: Uint8Array,
  options: DescribeOptions,
  describeInner: DescribeInner,
): Description {
  if (bytes.length === 0) throw new DecodeError("empty", "no bytes");
  const ours = options.label === undefined ? NO_BYTES : labelBytes(options.label);
  if (bytes[0] !== TYPE_BYTE.label) return describeInner(bytes, ours, options);
  const length = bytes[1];
  if (length === 0) throw new DecodeError("malformed", "empty label");
  if (length === undefined || bytes.length < 2 + length) {
    throw new DecodeError("truncated", "truncated label");
  }
  const label = bytes.subarray(2, 2 + length);
  const isOurs = label.length === ours.length && label.every((byte, i) => byte === ours[i]);
  if (options.label !== undefined && !isOurs) {
    throw new DecodeError("wrongLabel", `the label of another cluster, ${label.toHex()} in hex`);
  }
  const inner = describeInner(bytes.subarray(2 + length), label, options);
  return { type: "label", typeByte: TYPE_BYTE.label, label: describeText(label), inner };
}

function describeSealedPacket(
  bytes: Uint8Array,
  label: Uint8Array,
  options: DescribeOptions,
): Description {
  // The encryption versions 0 and 1 are also the type bytes of pings. So try to decrypt first, and
  // fall back to reading the bytes as plaintext.
  const maySeal = bytes.length >= MIN_PAYLOAD_BYTES && (bytes[0] as number) <= 1;
  const { keys = [], tagsOf } = options;
  let refusal: DecodeError | undefined;
  if (maySeal) {
    try {
      const { plain, ...about } = open(bytes, keys, label);
      const inner = describeChecked(plain, tagsOf);
      return { type: "encryptedPacket", ...about, inner };
    } catch (error) {
      if (!(error instanceof DecodeError) || !UNOPENED.has(error.reason)) throw error;
      refusal = error;
    }
  }
  try {
    return describeChecked(bytes, tagsOf);
  } catch (error) {
    throw refusal !== undefined && error instanceof DecodeError ? refusal : error;
  }
}

function describeSealedStream(
  bytes: Uint8Array,
  label: Uint8Array,
  { keys = [], tagsOf }: DescribeOptions,
): Description {
  if (bytes[0] !== TYPE_BYTE.encrypt) return describeStreamMessage(bytes, tagsOf);
  const header = bytes.subarray(0, FRAME_HEADER_BYTES);
  if (header.length < FRAME_HEADER_BYTES)
    throw new DecodeError("truncated", "truncated frame header");
  const length = readLength(header);
  if (length > MAX_SEALED_STREAM_BYTES) {
    throw new DecodeError(
      "tooLarge",
      `a frame of ${length} bytes, the limit is ${MAX_SEALED_STREAM_BYTES}`,
    );
  }
  const payload = bytes.subarray(FRAME_HEADER_BYTES, FRAME_HEADER_BYTES + length);
  if (payload.length < length) {
    throw new DecodeError(
      "truncated",
      `truncated frame: expected ${length} bytes, got ${payload.length}`,
    );
  }
  const aad = Uint8Array.of(...header, ...label);
  const { plain, aad: aadHex, ...about } = open(payload, keys, aad);
  const frame = { type: "encryptedStream", typeByte: TYPE_BYTE.encrypt, length, aad: aadHex };
  return { ...frame, ...about, inner: describeStreamMessage(plain, tagsOf) };
}

/** The decryption errors after which the bytes may still be an unencrypted packet. */
const UNOPENED: ReadonlySet<string> = new Set(["undecryptable", "encrypted", "truncated"]);

interface Opened {
  readonly encryptionVersion: number;
  readonly nonce: string;
  readonly keyUsed: string;
  readonly aad: string;
  readonly plaintextHex: string;
  readonly plain: Uint8Array;
}

/** @throws DecodeError */
function open(payload: Uint8Array, keys: readonly DescribeKey[], aad: Uint8Array): Opened {
  let refusal = new DecodeError("encrypted", "encrypted, and no key was given");
  for (const { base64, key } of keys) {
    try {
      const plain = openPayload(payload, 0, payload.length, [key], aad);
      if (plain.length === 0) throw new DecodeError("empty", "empty encrypted payload");
      return {
        encryptionVersion: payload[0] as number,
        nonce: payload.subarray(1, 1 + NONCE_BYTES).toHex(),
        keyUsed: base64,
        aad: aad.toHex(),
        plaintextHex: plain.toHex(),
        plain,
      };
    } catch (error) {
      if (!(error instanceof DecodeError) || error.reason !== "undecryptable") throw error;
      refusal = new DecodeError(
        "undecryptable",
        "none of the given keys decrypts the data with this label",
      );
    }
  }
  throw refusal;
}

/** Describes a packet that may start with a checksum. */
function describeChecked(bytes: Uint8Array, tagsOf: TagsOf | undefined): Description {
  if (bytes[0] !== TYPE_BYTE.crc) return describeMessage(bytes, tagsOf);
  if (bytes.length < CRC_BYTES) throw new DecodeError("truncated", "truncated checksum");
  if (bytes.length === CRC_BYTES) throw new DecodeError("empty", "no payload after the checksum");
  const packet = bytes.subarray(CRC_BYTES);
  const claimed = bytes.subarray(1, CRC_BYTES).toHex();
  const actual = crc32(packet).toString(16).padStart(8, "0");
  if (claimed !== actual) {
    throw new DecodeError(
      "badChecksum",
      `checksum mismatch: the packet has ${claimed}, but its bytes give ${actual}`,
    );
  }
  const inner = describeMessage(packet, tagsOf);
  return { type: "hasCrc", typeByte: TYPE_BYTE.crc, crc32: claimed, inner };
}
