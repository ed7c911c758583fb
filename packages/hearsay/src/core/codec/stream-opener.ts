/**
 * Removes the label and the encryption from the received data of a stream.
 *
 *     label ─▶ kind ─┬─ other ─▶ plain      passed through unchanged
 *                    ├─ 0A ────▶ frame      memberlist: one payload, and the rest is ignored
 *                    └─ E2 ────▶ sequence   hearsay without the handshake: a series of payloads
 *
 * The length of a payload is checked before the payload is buffered.
 * @module
 */
import { DecodeError } from "../kernel/index.ts";
import type { AeadKey } from "./aead.ts";
import { joined, NO_BYTES } from "./field.ts";
import { checkLabel } from "./label.ts";
import type { LabelRule } from "./label.ts";
import type { Reader } from "./reader.ts";
import type { Sealing } from "./sealed-envelope.ts";
import { openPayload } from "./sealed-payload.ts";
import {
  FRAME_HEADER_BYTES,
  ID_BYTES,
  LAST_FRAME,
  MAX_SEQUENCE_PAYLOAD_BYTES,
  MORE_FRAMES,
  readLength,
  SequenceNumbers,
} from "./sealed-sequence.ts";
import { StreamReader } from "./stream-reader.ts";
import type { SideFormat, StreamFormat, StreamRole } from "./stream-format.ts";
import { STREAM_OPENER, TYPE_BYTE } from "./type-byte.ts";

/**
 * The maximum size, in bytes, of payload in an encrypted frame of memberlist: its
 * `maxPushStateBytes`.
 */
export const MAX_SEALED_STREAM_BYTES: number = 20 * 1024 * 1024;

// The limit is enough for three frames of the maximum size.
/**
 * The maximum size, in bytes, of all streams of a node that wait to be decrypted, which
 * unauthenticated senders can cause. Beyond the limit, the stream is closed (`tooLarge` in
 * `stats().envelopeDrops`).
 */
export const MAX_UNOPENED_BYTES: number = 64 * 1024 * 1024;

/** The undecrypted bytes of all streams of a node. */
export interface UnopenedBytes {
  count: number;
}

export class StreamOpener {
  /** The key that has decrypted memberlist's frame. */
  frameKey: AeadKey | undefined;
  #format: StreamFormat | undefined;
  /** The ID of the frame sequence that the remote side sends. */
  #id: Uint8Array = NO_BYTES;
  readonly #role: StreamRole;
  readonly #rule: LabelRule;
  readonly #sealing: Sealing | undefined;
  readonly #sent: () => SideFormat | undefined;
  readonly #unopened: UnopenedBytes;
  readonly #waiting = new StreamReader(Infinity);
  #phase: "label" | "kind" | "plain" | "frame" | "sequence" | "done";
  #header: Uint8Array | undefined;
  #numbers: SequenceNumbers | undefined;
  #counted = 0;

  /** `sent` returns the format that a dialer has written. */
  constructor(
    role: StreamRole,
    rule: LabelRule,
    sealing: Sealing | undefined,
    sent: () => SideFormat | undefined,
    unopened: UnopenedBytes,
  ) {
    this.#role = role;
    this.#rule = rule;
    this.#sealing = sealing;
    this.#sent = sent;
    this.#unopened = unopened;
    this.#phase = role === "acceptor" ? "label" : "kind";
  }

  /** The other side's format, once it is known. */
  get received(): SideFormat | undefined {
    return this.#format === undefined ? undefined : { format: this.#format, id: this.#id };
  }

  /**
   * Whether the remote side, which may be a memberlist node, expects a reply that explains an
   * error.
   */
  get isAnswerable(): boolean {
    const isOurs = this.#format === "own" || this.#format === "ownSealed";
    return this.#role === "acceptor" && this.#phase !== "label" && !isOurs;
  }

  /** @throws DecodeError */
  open(chunk: Uint8Array): Uint8Array {
    if (this.#phase === "plain") return chunk;
    if (this.#phase === "done") return NO_BYTES;
    const unopened = this.#unopened;
    if (unopened.count + chunk.length > MAX_UNOPENED_BYTES) {
      throw new DecodeError("tooLarge", `${unopened.count} bytes of streams wait to be decrypted`);
    }
    this.#waiting.push(chunk);
    const parts: Uint8Array[] = [];
    for (let part = this.#step(); part !== undefined; part = this.#step()) {
      if (part.length > 0) parts.push(part);
    }
    this.#count(this.#waiting.available);
    return joined(parts);
  }

  /**
   * Called when the remote side has stopped sending.
   * @throws DecodeError `truncated` if an encrypted sequence lacks its last frame
   */
  ended(): void {
    const awaitsSequence = this.#phase === "kind" && this.#sent()?.format === "ownSealed";
    if (this.#phase !== "sequence" && !awaitsSequence) return;
    throw new DecodeError("truncated", "truncated encrypted stream");
  }

  /** Called when the stream has closed. */
  close(): void {
    this.#phase = "done";
    this.#count(0);
  }

  #count(waiting: number): void {
    this.#unopened.count += waiting - this.#counted;
    this.#counted = waiting;
  }

  /**
   * Runs one decoding step. Returns `undefined` if more bytes are needed or reading has finished.
   */
  #step(): Uint8Array | undefined {
    switch (this.#phase) {
      case "label":
        return this.#passLabel();
      case "kind":
        return this.#findKind();
      case "frame":
        return this.#openFrame();
      case "sequence":
        return this.#openPart();
      case "plain":
        return this.#waiting.available > 0 ? this.#waiting.takeUpTo(Infinity) : undefined;
      case "done":
        return undefined;
    }
  }

  #passLabel(): Uint8Array | undefined {
    if (this.#waiting.tryRead(this.#labelReader, Infinity) === undefined) return undefined;
    this.#phase = "kind";
    return NO_BYTES;
  }

  readonly #labelReader = (reader: Reader): true => {
    const bytes = reader.bytes.subarray(reader.at, reader.end);
    const end = checkLabel(bytes, this.#rule);
    // Ask for one more byte if the label's length is still unknown, or else for the whole label.
    if (end === undefined) reader.need(bytes.length < 2 ? bytes.length + 1 : 2 + (bytes[1] ?? 0));
    reader.skip(end ?? 0);
    return true;
  };

  #findKind(): Uint8Array | undefined {
    const { first } = this.#waiting;
    if (first === undefined) return undefined;
    const sealing = this.#sealing;
    const isSealed = first === TYPE_BYTE.encrypt || first === STREAM_OPENER.sealed;
    // The response to an unencrypted hearsay request can start with any byte.
    const sent = this.#sent()?.format;
    if (sent === "own") return this.#take("plain", "own");
    if (first === TYPE_BYTE.label)
      throw new DecodeError("unexpectedLabel", "unexpected label in a response");
    if (isSealed && sealing === undefined) {
      throw new DecodeError(
        "encrypted",
        "Remote state is encrypted and encryption is not configured",
      );
    }
    if (first === TYPE_BYTE.encrypt && sent !== "ownSealed") return this.#take("frame", "raw");
    if (first === STREAM_OPENER.sealed && sent !== "raw") return this.#startSequence();
    const isOwn = first === STREAM_OPENER.exchange || first === STREAM_OPENER.link;
    const mustSeal =
      sealing !== undefined && (sealing.verifyIncoming || (isOwn && sealing.verifyOutgoing));
    if (mustSeal || sent === "ownSealed") {
      throw new DecodeError(
        "notEncrypted",
        "Encryption is configured but remote state is not encrypted",
      );
    }
    return this.#take("plain", isOwn && this.#role === "acceptor" ? "own" : "raw");
  }

  #take(phase: "plain" | "frame" | "sequence", format: StreamFormat): Uint8Array {
    this.#phase = phase;
    this.#format = format;
    return NO_BYTES;
  }

  #startSequence(): Uint8Array | undefined {
    const opener = this.#waiting.take(1 + ID_BYTES);
    if (opener === undefined) return undefined;
    this.#id = opener.subarray(1);
    const side = this.#role === "acceptor" ? "dialer" : "acceptor";
    const dialerId = this.#sent()?.id ?? this.#id;
    this.#numbers = new SequenceNumbers(side, this.#id, dialerId, this.#rule.label);
    return this.#take("sequence", "ownSealed");
  }

  #openFrame(): Uint8Array | undefined {
    this.#header ??= this.#readHeader(MAX_SEALED_STREAM_BYTES);
    const aad = this.#header && withLabel(this.#header, this.#rule.label);
    const plain = aad && this.#openWhole(aad);
    if (plain === undefined) return undefined;
    // memberlist crashes on an empty frame, so honest nodes never send one.
    if (plain.length === 0) throw new DecodeError("empty", "empty encrypted frame");
    if (plain[0] === STREAM_OPENER.exchange || plain[0] === STREAM_OPENER.link) {
      throw new DecodeError("misplacedType", "a hearsay stream inside a memberlist frame");
    }
    this.#phase = "done";
    this.#waiting.takeUpTo(Infinity);
    return plain;
  }

  #openPart(): Uint8Array | undefined {
    this.#header ??= this.#readHeader(MAX_SEQUENCE_PAYLOAD_BYTES);
    const header = this.#header;
    if (header === undefined || this.#waiting.available < readLength(header)) return undefined;
    const kind = header[0] as number;
    if (kind !== MORE_FRAMES && kind !== LAST_FRAME) {
      throw new DecodeError("malformed", `unexpected frame kind ${kind}`);
    }
    const plain = this.#openWhole((this.#numbers as SequenceNumbers).next(header));
    if (kind === LAST_FRAME) {
      this.#phase = "done";
      this.#waiting.takeUpTo(Infinity);
    }
    return plain;
  }

  #readHeader(maxBytes: number): Uint8Array | undefined {
    const header = this.#waiting.take(FRAME_HEADER_BYTES);
    if (header === undefined) return undefined;
    const length = readLength(header);
    if (length <= maxBytes) return header;
    throw new DecodeError("tooLarge", `Remote node state is larger than limit (${length})`);
  }

  /** Decrypts the payload that `#header` announces, once it has arrived. */
  #openWhole(aad: Uint8Array): Uint8Array | undefined {
    const payload = this.#waiting.take(readLength(this.#header as Uint8Array));
    if (payload === undefined) return undefined;
    this.#header = undefined;
    const { keys, noteUse, marks } = (this.#sealing as Sealing).keyring;
    const onKey = (key: AeadKey): void => {
      if (this.#phase === "frame") this.frameKey = key;
      noteUse(key);
    };
    return openPayload(payload, 0, payload.length, keys, aad, onKey, marks);
  }
}

/** Returns the additional authenticated data of a memberlist frame: the header, then the label. */
export function withLabel(header: Uint8Array, label: Uint8Array): Uint8Array {
  if (label.length === 0) return header;
  const aad = new Uint8Array(header.length + label.length);
  aad.set(header);
  aad.set(label, header.length);
  return aad;
}
