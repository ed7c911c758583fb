/**
 * Labels separate clusters that share a network: a node drops packets that have a different label.
 * This header precedes each packet, and the data that the dialer of a stream writes:
 *
 *     F4  length (1-255)  label
 *
 * A label is not secret, and provides no security. With encryption, the label is authenticated
 * together with the data.
 * @module
 */
import { DecodeError, optionError } from "../kernel/index.ts";
import type { Envelope } from "./envelope.ts";
import type { LabelRule } from "./envelope-settings.ts";
import { NO_BYTES } from "./field.ts";
import { TYPE_BYTE } from "./type-byte.ts";
import { utf8Size, writeUtf8 } from "./utf8.ts";

/** The maximum size, in bytes, of a label: memberlist's `LabelMaxSize`. */
export const MAX_LABEL_BYTES = 255;

/** The size of the type byte and the length byte, as in memberlist. */
const HEADER_BYTES = 2;

export type { LabelRule } from "./envelope-settings.ts";

/** The rule of a cluster without a label. */
export const NO_LABEL: LabelRule = { label: NO_BYTES, skipInboundCheck: false };

/**
 * Encodes a label as UTF-8.
 * @throws HearsayError `ERR_OPTION`
 */
export function labelBytes(label: string): Uint8Array {
  const size = typeof label === "string" ? utf8Size(label) : 0;
  if (size < 1 || size > MAX_LABEL_BYTES) {
    throw optionError("label", `a string of 1 to ${MAX_LABEL_BYTES} bytes`, label);
  }
  const bytes = new Uint8Array(size);
  writeUtf8(label, bytes, 0);
  return bytes;
}

/** Returns the header that precedes a packet or a stream. It is empty if there is no label. */
export function labelHeader(label: Uint8Array): Uint8Array {
  if (label.length === 0) return NO_BYTES;
  return Uint8Array.of(TYPE_BYTE.label, label.length, ...label);
}

/**
 * Checks the label header at the start of `bytes`. Returns the offset at which the header ends, 0
 * if there is no header, or `undefined` if the header is still incomplete.
 * @throws DecodeError `wrongLabel`, `missingLabel`, `unexpectedLabel` or `malformed`
 */
export function checkLabel(bytes: Uint8Array, rule: LabelRule): number | undefined {
  const { label, skipInboundCheck } = rule;
  if (bytes.length === 0) return undefined;
  if (bytes[0] !== TYPE_BYTE.label) {
    if (label.length === 0 || skipInboundCheck) return 0;
    throw new DecodeError("missingLabel", "the data has no label, but this node has one");
  }
  if (label.length === 0)
    throw new DecodeError("unexpectedLabel", "the data has a label, but this node has none");
  if (skipInboundCheck)
    throw new DecodeError(
      "unexpectedLabel",
      "the data still has a label, although skipInboundLabelCheck is set",
    );
  const length = bytes[1];
  if (length === undefined) return undefined;
  if (length === 0) throw new DecodeError("malformed", "empty label");
  if (bytes.length < HEADER_BYTES + length) return undefined;
  const isOurs =
    length === label.length && label.every((byte, i) => byte === bytes[HEADER_BYTES + i]);
  if (!isOurs) throw new DecodeError("wrongLabel", "the label of another cluster");
  return HEADER_BYTES + length;
}

/** An envelope that adds a label to the datagrams of another envelope. */
export class LabelledEnvelope implements Envelope {
  readonly headroomBytes: number;
  readonly overheadBytes: number;
  readonly #inner: Envelope;
  readonly #rule: LabelRule;
  readonly #header: Uint8Array;

  constructor(rule: LabelRule, inner: Envelope) {
    this.#inner = inner;
    this.#rule = rule;
    this.#header = labelHeader(rule.label);
    this.headroomBytes = this.#header.length + inner.headroomBytes;
    this.overheadBytes = this.#header.length + inner.overheadBytes;
  }

  /** @internal */
  get encryption(): Envelope["encryption"] {
    const inner = this.#inner.encryption;
    return typeof inner === "object" ? { sealing: inner.sealing, rule: this.#rule } : inner;
  }

  sizeOf(packetBytes: number, checksum: boolean): number {
    return this.#header.length + this.#inner.sizeOf(packetBytes, checksum);
  }

  open(datagram: Uint8Array): Uint8Array {
    const end = checkLabel(datagram, this.#rule);
    if (end === undefined) {
      if (datagram.length === 0) throw new DecodeError("empty", "empty datagram");
      throw new DecodeError("truncated", "truncated label");
    }
    return this.#inner.open(datagram.subarray(end));
  }

  seal(buffer: Uint8Array, start: number, end: number, checksum: boolean): Uint8Array {
    const inner = this.#inner.seal(buffer, start, end, checksum);
    const at = inner.byteOffset - buffer.byteOffset;
    buffer.set(this.#header, at - this.#header.length);
    return buffer.subarray(at - this.#header.length, at + inner.length);
  }
}
