/**
 * Encodes the data that this node sends on a stream, adding the label and the encryption.
 *
 *     dialer      [label] ┬─ 0A length payload        a complete memberlist message
 *                         ├─ E2 id frame frame …      an exchange or a link without the handshake
 *     acceptor            └─ unchanged                without encryption
 *
 * An acceptor answers in the format of the request.
 * @module
 */
import { joined, NO_BYTES } from "./field.ts";
import { labelHeader } from "./label.ts";
import type { Sealing } from "./sealed-envelope.ts";
import { PAYLOAD_HEAD_BYTES, payloadOverhead, payloadSize, sealPayload } from "./sealed-payload.ts";
import { FRAME_HEADER_BYTES, SequenceWriter, writeLength } from "./sealed-sequence.ts";
import { StreamMessageEnd } from "./stream-message-end.ts";
import { MAX_SEALED_STREAM_BYTES, withLabel } from "./stream-opener.ts";
import type { SideFormat, StreamFormat, StreamRole } from "./stream-format.ts";
import { STREAM_OPENER, TYPE_BYTE } from "./type-byte.ts";

export class StreamSealer {
  readonly #role: StreamRole;
  readonly #label: Uint8Array;
  readonly #sealing: Sealing | undefined;
  /** Whether to encrypt memberlist's messages, and the streams that this node dials. */
  readonly #seals: boolean;
  readonly #received: () => SideFormat | undefined;
  /** The label, which is sent before all other data. */
  #prefix: Uint8Array;
  #format: StreamFormat | undefined;
  #sequence: SequenceWriter | undefined;
  #end = new StreamMessageEnd();
  #collected: Uint8Array[] = [];
  #collectedBytes = 0;

  /** `received` returns the format of the request that an acceptor has received. */
  constructor(
    role: StreamRole,
    label: Uint8Array,
    sealing: Sealing | undefined,
    received: () => SideFormat | undefined,
  ) {
    this.#role = role;
    this.#label = label;
    this.#sealing = sealing;
    this.#seals = sealing?.verifyOutgoing === true;
    this.#received = received;
    this.#prefix = role === "dialer" ? labelHeader(label) : NO_BYTES;
  }

  /** The format that this side sends, or `undefined` before the first write. */
  get sent(): SideFormat | undefined {
    if (this.#format === undefined) return undefined;
    return { format: this.#format, id: this.#sequence?.id ?? NO_BYTES };
  }

  /**
   * Returns the bytes to send now, or `undefined` if the message exceeds memberlist's size limit.
   */
  seal(bytes: Uint8Array): Uint8Array | undefined {
    if (bytes.length === 0) return NO_BYTES;
    this.#format ??= this.#decide(bytes[0] as number);
    if (this.#sequence !== undefined) return this.#prefixed(this.#sequence.frames(bytes));
    if (!this.#seals || this.#format !== "raw") return this.#prefixed(bytes);
    this.#collectedBytes += bytes.length;
    const { version } = this.#sealing as Sealing;
    if (this.#collectedBytes + payloadOverhead(version) > MAX_SEALED_STREAM_BYTES) {
      this.#collected = [];
      return undefined;
    }
    this.#collected.push(bytes);
    return this.#end.push(bytes) ? this.#flush() : NO_BYTES;
  }

  /** Returns the data to send before closing the stream. */
  finish(): Uint8Array {
    // An acceptor that has written nothing still ends an encrypted sequence with a last frame.
    if (this.#role === "acceptor" && this.#format === undefined && this.#received() !== undefined) {
      this.#format = this.#decide(0);
    }
    if (this.#sequence !== undefined) return this.#prefixed(this.#sequence.end());
    return this.#collectedBytes > 0 ? this.#flush() : NO_BYTES;
  }

  #decide(first: number): StreamFormat {
    const received = this.#received();
    const isOwn = first === STREAM_OPENER.exchange || first === STREAM_OPENER.link;
    if (this.#role === "acceptor" && received !== undefined && received.format !== "raw") {
      if (received.format === "ownSealed") this.#startSequence(received.id);
      return received.format;
    }
    if (this.#role === "acceptor" || !isOwn) return "raw";
    if (!this.#seals) return "own";
    this.#startSequence(undefined);
    return "ownSealed";
  }

  #startSequence(dialerId: Uint8Array | undefined): void {
    const { keyring, nonces } = this.#sealing as Sealing;
    this.#sequence = new SequenceWriter(keyring, nonces, this.#label, dialerId);
  }

  #flush(): Uint8Array {
    const { version, keyring, nonces } = this.#sealing as Sealing;
    const plain = joined(this.#collected);
    this.#collected = [];
    this.#collectedBytes = 0;
    this.#end = new StreamMessageEnd();
    const length = payloadSize(version, plain.length);
    const start = FRAME_HEADER_BYTES + PAYLOAD_HEAD_BYTES;
    const out = new Uint8Array(FRAME_HEADER_BYTES + length);
    out[0] = TYPE_BYTE.encrypt;
    writeLength(out, length);
    out.set(plain, start);
    const aad = withLabel(out.slice(0, FRAME_HEADER_BYTES), this.#label);
    sealPayload(out, start, start + plain.length, version, keyring.primary, nonces, aad);
    return this.#prefixed(out);
  }

  #prefixed(bytes: Uint8Array): Uint8Array {
    if (this.#prefix.length === 0) return bytes;
    const whole = joined([this.#prefix, bytes]);
    this.#prefix = NO_BYTES;
    return whole;
  }
}
