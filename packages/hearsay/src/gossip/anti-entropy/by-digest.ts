/**
 * Comparison by digest and delta, for per-origin version vectors, the causal contexts of CRDTs, and
 * custom stores.
 *
 *     digest ──▶          what the initiator has seen
 *     ◀── delta, digest   what the initiator lacks, and a digest if the initiator has more data
 *     delta ──▶           what the responder lacks
 *
 * A large delta is sent in parts. After each part except the last, the receiver sends a new digest.
 * If a digest does not fit in a packet, its checksum is sent first. Equal checksums end the
 * comparison.
 *
 *     message   [gives, wants, sum high, sum low, digest or nil, delta or nil, more]
 *
 * `gives` says whether the sender of the message sends deltas, and `wants` whether it accepts them.
 * @module
 */
import { bool, bytes, record, uint32 } from "../../core/codec/index.ts";
import { readField, writeField, MAX_BYTES } from "./wire.ts";
import { fingerprintOf, sameFingerprint } from "../../core/kernel/index.ts";
import type { Comparison, DigestStore, Direction, StoreTurn } from "./store.ts";

interface DigestMessage {
  readonly gives: boolean;
  readonly wants: boolean;
  /** The checksum that is sent in place of a large digest. */
  readonly high: number;
  readonly low: number;
  readonly digest: Uint8Array | undefined;
  readonly delta: Uint8Array | undefined;
  /** Whether further parts of the delta follow. */
  readonly more: boolean;
}

const MESSAGE = record<DigestMessage>({
  gives: bool(),
  wants: bool(),
  high: uint32(),
  low: uint32(),
  digest: bytes(MAX_BYTES),
  delta: bytes(MAX_BYTES),
  more: bool(),
});

/** The size of a message without its contents: its flags, checksum and headers, rounded up. */
const OVERHEAD_BYTES = 32;

export class ByDigest implements Comparison {
  readonly #store: DigestStore;
  readonly #gives: boolean;
  readonly #wants: boolean;

  constructor(store: DigestStore, direction: Direction = "pushPull") {
    this.#store = store;
    this.#gives = direction !== "pull";
    this.#wants = direction !== "push";
  }

  begin(turn: StoreTurn): Uint8Array {
    const digest = this.#store.digest(turn);
    const fits = digest.length + OVERHEAD_BYTES <= turn.packetBytes;
    return writeField(MESSAGE, {
      ...this.#emptyMessage(this.#gives, this.#wants),
      ...(fits ? { digest } : fingerprintOf(digest)),
    });
  }

  answer(bytesRead: Uint8Array, turn: StoreTurn): Uint8Array | undefined {
    const received = readField(MESSAGE, bytesRead);
    const gained = received.delta !== undefined && this.#store.merge(received.delta, turn);
    const reply = this.#emptyMessage(received.wants, received.gives);
    if (received.digest === undefined && received.delta === undefined) {
      // The message has only a checksum. If it differs from this node's checksum, answer with the
      // whole digest.
      const digest = this.#store.digest(turn);
      return sameFingerprint(received, fingerprintOf(digest))
        ? undefined
        : writeField(MESSAGE, { ...reply, digest });
    }
    // Stop asking when a delta brings nothing new, so that a peer cannot prolong the comparison by
    // falsely setting `more`.
    const asksOn = received.more && gained;
    const isBehind = received.digest !== undefined && this.#store.isBehind(received.digest, turn);
    const digest = received.gives && (asksOn || isBehind) ? this.#store.digest(turn) : undefined;
    const maxBytes = Math.max(1, turn.maxBytes - OVERHEAD_BYTES - (digest?.length ?? 0));
    const part =
      received.wants && received.digest !== undefined
        ? this.#store.delta(received.digest, limited(turn, maxBytes))
        : undefined;
    if (digest === undefined && part === undefined) return undefined;
    return writeField(MESSAGE, { ...reply, digest, delta: part?.bytes, more: part?.more ?? false });
  }

  #emptyMessage(gives: boolean, wants: boolean): DigestMessage {
    return { gives, wants, high: 0, low: 0, digest: undefined, delta: undefined, more: false };
  }
}

/** A copy of `turn` with a lower size limit. */
function limited(turn: StoreTurn, maxBytes: number): StoreTurn {
  const { now, wallMs, rng, packetBytes } = turn;
  return {
    now,
    wallMs,
    rng,
    maxBytes,
    packetBytes,
    notify: (event) => turn.notify(event),
    drop: (reason) => turn.drop(reason),
    spread: (delta) => turn.spread(delta),
  };
}
