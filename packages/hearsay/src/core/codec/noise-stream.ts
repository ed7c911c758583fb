/**
 * One side of a connection that negotiates its own keys in a handshake.
 *
 *     dialer                                 acceptor
 *        ── [label] 0A offer ──────────────▶   in memberlist's frame, under the primary key
 *        ◀───────────────────── E3 message ──  or memberlist's ack, which declines the offer
 *        ◀──────── frame frame … ──────────▶
 *
 * The acceptor's state machine is not told about the connection before the first frame arrives. The
 * pre-shared key is derived from the cluster key that the offer is encrypted with.
 * @see docs/wire/handshake.md
 * @module
 */
import { DecodeError } from "../kernel/index.ts";
import type { AeadKey } from "./aead.ts";
import { joined, NO_BYTES } from "./field.ts";
import type { Keyring } from "./keyring.ts";
import { NoiseFrames } from "./noise-frames.ts";
import { HANDSHAKE_MESSAGE_BYTES, hkdf, NoiseHandshake } from "./noise-handshake.ts";
import { isAckOf, writeOffer } from "./noise-offer.ts";
import type { NoisePrimitives } from "./noise-primitives.ts";
import { STREAM_OPENER } from "./type-byte.ts";
import { encodeUtf8 } from "./utf8.ts";

const REPLY_BYTES = 1 + HANDSHAKE_MESSAGE_BYTES;

/** The pre-shared key of each cluster key. */
const psks = new WeakMap<AeadKey, Uint8Array>();

export class NoiseStream {
  /** Set when the handshake is complete on this side. */
  frames: NoiseFrames | undefined;
  readonly #keyring: Keyring;
  readonly #clusterKey: AeadKey;
  /** The handshake state. It is discarded after the handshake, together with its ephemeral key. */
  #handshake: NoiseHandshake | undefined;
  #offered: Uint8Array = NO_BYTES;
  #reply: Uint8Array = NO_BYTES;

  constructor(primitives: NoisePrimitives, keyring: Keyring, key: AeadKey, label: Uint8Array) {
    let psk = psks.get(key);
    if (psk === undefined) {
      [psk] = hkdf(
        primitives,
        encodeUtf8("hearsay"),
        keyring.secretOf(key),
        encodeUtf8("noise psk"),
      );
      psks.set(key, psk);
    }
    const prologue = joined([encodeUtf8("hearsay stream 1"), label]);
    this.#handshake = new NoiseHandshake(primitives, prologue, psk);
    this.#keyring = keyring;
    this.#clusterKey = key;
  }

  /** Whether the cluster key from which this connection's keys were derived has been removed. */
  get isRevoked(): boolean {
    return !this.#keyring.keys.includes(this.#clusterKey);
  }

  /** Whether another cluster key has become the primary key since this connection began. */
  get isOutdated(): boolean {
    return this.#keyring.primary !== this.#clusterKey;
  }

  /** The plaintext of the dialer's first frame. */
  offer(): Uint8Array {
    this.#offered = (this.#handshake as NoiseHandshake).write();
    return writeOffer(this.#offered);
  }

  /**
   * Returns the acceptor's reply to the handshake message of an offer.
   * @throws DecodeError
   */
  answer(message: Uint8Array): Uint8Array {
    const handshake = this.#handshake as NoiseHandshake;
    handshake.read(message);
    const reply = joined([Uint8Array.of(STREAM_OPENER.handshake), handshake.write()]);
    this.#split(handshake);
    return reply;
  }

  /** Whether this chunk is part of a reply that the acceptor created with `answer`. */
  isReply(chunk: Uint8Array): boolean {
    return (this.#reply[0] ?? chunk[0]) === STREAM_OPENER.handshake;
  }

  /** @throws DecodeError */
  readReply(chunk: Uint8Array): void {
    if (this.#reply.length + chunk.length > REPLY_BYTES) {
      throw new DecodeError("malformed", "data before the end of the handshake");
    }
    this.#reply = joined([this.#reply, chunk]);
    if (this.#reply.length < REPLY_BYTES) return;
    const handshake = this.#handshake as NoiseHandshake;
    handshake.read(this.#reply.subarray(1));
    this.#split(handshake);
  }

  /** @throws DecodeError */
  isDeclinedBy(plain: Uint8Array): boolean {
    return isAckOf(this.#offered, plain);
  }

  #split(handshake: NoiseHandshake): void {
    this.frames = new NoiseFrames(handshake.split());
    this.#handshake = undefined;
    this.#offered = this.#reply = NO_BYTES;
  }
}
