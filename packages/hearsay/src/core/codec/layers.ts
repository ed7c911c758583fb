/**
 * Unpacks the layers of a packet after its envelope was removed.
 *
 *     compress ▸ compound ▸ message          each layer is optional; nesting is limited
 *                         ▸ message
 *
 * An unreadable message is dropped with its reason, and the other messages are still read. The
 * sender controls how much work a packet causes, so three limits apply to the whole packet: the
 * depth of layers, the number of messages, and the number of bytes after decompression.
 * @see docs/wire/memberlist.md
 * @module
 */
import { DecodeError } from "../kernel/index.ts";
import type { DecodeReason } from "../kernel/index.ts";
import { decompress } from "./compress.ts";
import { TYPE_BYTE } from "./type-byte.ts";

/** Limits on the layers of one packet. */
export interface LayerLimits {
  /**
   * The maximum nesting of compound and compressed messages. memberlist itself uses two levels.
   * @default 4
   */
  readonly depth: number;
  /** The maximum number of messages in one packet, including dropped messages. @default 1024 */
  readonly messages: number;
  /**
   * The maximum number of bytes that all decompression within one packet may produce.
   * @default 262144
   */
  readonly inflatedBytes: number;
}

// These limits are a few times what well-behaved peers send, and bound the work that one hostile
// packet can cause.
/** The defaults of `LayerLimits`. */
export const DEFAULT_LAYER_LIMITS: LayerLimits = {
  depth: 4,
  messages: 1024,
  inflatedBytes: 256 * 1024,
};

/** The receiver of a packet's contents. */
export interface LayerSink {
  /**
   * Receives a message in `bytes[start, end)`, starting with its type byte. The bytes are valid
   * only during the call.
   */
  message(bytes: Uint8Array, start: number, end: number): void;
  /** Reports data that could not be decoded. */
  drop(reason: DecodeReason): void;
}

/**
 * Passes every message of the packet to `sink`, in order. It throws only the errors that `sink`
 * throws.
 */
export function readLayers(packet: Uint8Array, limits: LayerLimits, sink: LayerSink): void {
  new LayerReader(limits, sink).read(packet, 0, packet.length, 0);
}

class LayerReader {
  readonly #maxDepth: number;
  readonly #sink: LayerSink;
  #messagesLeft: number;
  #inflatedLeft: number;

  constructor(limits: LayerLimits, sink: LayerSink) {
    this.#maxDepth = limits.depth;
    this.#messagesLeft = limits.messages;
    this.#inflatedLeft = limits.inflatedBytes;
    this.#sink = sink;
  }

  /** Reads one layer or message. Returns `false` when the packet has exceeded its limits. */
  read(bytes: Uint8Array, start: number, end: number, depth: number): boolean {
    if (start >= end) return this.#drop("empty");
    switch (bytes[start]) {
      case TYPE_BYTE.compound:
        if (depth >= this.#maxDepth) return this.#drop("tooDeep");
        return this.#readCompound(bytes, start + 1, end, depth + 1);
      case TYPE_BYTE.compress:
        if (depth >= this.#maxDepth) return this.#drop("tooDeep");
        return this.#readCompressed(bytes, start + 1, end, depth + 1);
      // These layers are valid only around a packet, never inside it.
      case TYPE_BYTE.crc:
      case TYPE_BYTE.encrypt:
      case TYPE_BYTE.label:
        return this.#drop("misplacedType");
      default:
        if (!this.#count()) return false;
        this.#sink.message(bytes, start, end);
        return true;
    }
  }

  #readCompound(bytes: Uint8Array, start: number, end: number, depth: number): boolean {
    if (start >= end) return this.#drop("truncated");
    const count = bytes[start] as number;
    const lengths = start + 1;
    let at = lengths + 2 * count;
    if (at > end) return this.#drop("truncated");
    if (count === 0) return this.#drop("empty");
    for (let i = 0; i < count; i++) {
      const high = bytes[lengths + 2 * i] as number;
      const partEnd = at + ((high << 8) | (bytes[lengths + 2 * i + 1] as number));
      // As in memberlist, the complete parts before the truncated part have already been delivered.
      if (partEnd > end) return this.#drop("truncated");
      if (!this.read(bytes, at, partEnd, depth)) return false;
      at = partEnd;
    }
    return true;
  }

  #readCompressed(bytes: Uint8Array, start: number, end: number, depth: number): boolean {
    let plain: Uint8Array;
    try {
      plain = decompress(bytes, start, end, this.#inflatedLeft);
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      // A failed decompression uses up the whole budget, because the amount of work that it did is
      // unknown.
      if (error.reason === "tooLarge" || error.reason === "badCompression") this.#inflatedLeft = 0;
      return this.#drop(error.reason);
    }
    this.#inflatedLeft -= plain.length;
    return this.read(plain, 0, plain.length, depth);
  }

  #drop(reason: DecodeReason): boolean {
    if (!this.#count()) return false;
    this.#sink.drop(reason);
    return true;
  }

  /**
   * Counts one message or drop. The first one beyond the limit is reported as `tooMany`, and the
   * rest of the packet is skipped.
   */
  #count(): boolean {
    if (this.#messagesLeft-- > 0) return true;
    this.#sink.drop("tooMany");
    return false;
  }
}
