/**
 * The envelope of one node's packets and streams. The key, the label and the protocol version can
 * change while the node runs.
 *
 *     label [ encryption [ checksum [ packet ] ] ]        each layer is optional
 *
 * @module
 */
import {
  crc32,
  Keyring,
  LabelledEnvelope,
  labelBytes,
  NO_BYTES,
  PAYLOAD_HEAD_BYTES,
  PlainEnvelope,
  SealedEnvelope,
  StreamEnvelope,
  TAG_BYTES,
  TYPE_BYTE,
} from "../../../hearsay/src/core/codec/index.ts";
import type {
  Aead,
  Envelope,
  LabelRule,
  NoisePrimitives,
  Sealing,
  StreamPeer,
  StreamRole,
  WrappedStream,
} from "../../../hearsay/src/core/codec/index.ts";
import { optionError } from "../../../hearsay/src/core/kernel/index.ts";
import { refusedChecksum } from "../network/udp.ts";
import type { PacketEnvelope } from "../network/udp.ts";
import { CountedNonces, virtualAead } from "./virtual-aead.ts";
import { virtualNoise } from "./virtual-noise.ts";
import { watchedAead, watchedNoise } from "./watched-ciphers.ts";
import type { OnEncrypted } from "./watched-ciphers.ts";

/** The names of one node's keys, and the node's label. */
export interface HeldSecrets {
  /**
   * The node's keys. Without keys, the node does not encrypt, and accepts only unencrypted packets.
   */
  readonly keys: ReadonlySet<string>;
  /** The node's label, or an empty string. */
  readonly label: string;
}

/** Called for every datagram that a node has tried to open, with the result. */
export type Report = (datagram: Uint8Array, isOpened: boolean) => void;

/** The key size of AES-256. */
const KEY_BYTES = 32;
// The maximum size of a label in the simulator, for which every packet reserves space. A longer
// label is refused with `ERR_OPTION`.
export const MAX_VIRTUAL_LABEL_BYTES = 16;
/** The first version of memberlist's protocol that reads checksums. */
const READS_CHECKSUMS = 5;

export class NodeSecrets implements HeldSecrets {
  readonly packets: SwitchedEnvelope;
  readonly streams: SwitchedStreams;
  readonly #nonces: CountedNonces;
  readonly #aead: Aead;
  readonly #noise: NoisePrimitives;
  #keys: Set<string>;
  #keyring: Keyring | undefined;
  #label: string;
  #protocol = READS_CHECKSUMS;

  constructor(
    index: number,
    { keys, label }: HeldSecrets,
    isActive: boolean,
    report: Report,
    onEncrypted: OnEncrypted,
  ) {
    this.#nonces = new CountedNonces(index);
    this.#aead = watchedAead(virtualAead, onEncrypted);
    this.#noise = watchedNoise(virtualNoise(this.#nonces), onEncrypted);
    this.#keys = new Set(keys);
    this.#keyring = ringOf(this.#aead, [...keys]);
    this.#label = label;
    this.packets = new SwitchedEnvelope(isActive, report);
    this.streams = new SwitchedStreams(isActive);
    this.#wrap();
  }

  get keys(): ReadonlySet<string> {
    return this.#keys;
  }

  get label(): string {
    return this.#label;
  }

  setProtocol(protocol: number): void {
    if (protocol === this.#protocol) return;
    this.#protocol = protocol;
    this.#wrap();
  }

  install(key: string): void {
    if (this.#keyring === undefined) return this.only([key]);
    this.#keyring.install(keyNamed(key));
    this.#keys.add(key);
  }

  use(key: string): void {
    if (this.#keyring === undefined) return this.only([key]);
    this.#keyring.use(keyNamed(key));
  }

  remove(key: string): void {
    this.#keyring?.remove(keyNamed(key));
    this.#keys.delete(key);
  }

  only(keys: readonly string[]): void {
    this.#keyring = ringOf(this.#aead, keys);
    this.#keys = new Set(keys);
    this.#wrap();
  }

  relabel(label: string): void {
    this.#label = label;
    this.#wrap();
  }

  #wrap(): void {
    const label = this.#label === "" ? NO_BYTES : labelBytes(this.#label);
    const rule: LabelRule = { label, skipInboundCheck: false };
    const keyring = this.#keyring;
    const sealing: Sealing | undefined =
      keyring === undefined
        ? undefined
        : {
            keyring,
            nonces: this.#nonces,
            noise: this.#noise,
            version: 1,
            verifyIncoming: true,
            verifyOutgoing: true,
          };
    const plain =
      this.#protocol < READS_CHECKSUMS ? new EnvelopeOfProtocol4() : new PlainEnvelope(crc32);
    const inner = sealing === undefined ? plain : new SealedEnvelope(sealing, label, plain);
    this.packets.switchTo(label.length === 0 ? inner : new LabelledEnvelope(rule, inner));
    this.streams.switchTo(new StreamEnvelope(rule, sealing));
  }
}

/** The envelope of memberlist's protocol up to version 4, which drops packets with a checksum. */
class EnvelopeOfProtocol4 extends PlainEnvelope {
  constructor() {
    super(crc32);
  }

  override open(datagram: Uint8Array): Uint8Array {
    if (datagram[0] === TYPE_BYTE.crc) throw refusedChecksum();
    return super.open(datagram);
  }
}

/** An envelope that delegates to the node's current envelope. */
class SwitchedEnvelope implements PacketEnvelope {
  readonly headroomBytes: number;
  readonly overheadBytes: number;
  readonly #report: Report;
  #inner: Envelope = new PlainEnvelope(crc32);

  /** If keys and labels can change, space is reserved for the largest possible envelope. */
  constructor(isActive: boolean, report: Report) {
    const largest = isActive ? largestEnvelope() : this.#inner;
    this.headroomBytes = largest.headroomBytes;
    this.overheadBytes = largest.overheadBytes;
    this.#report = report;
  }

  get refusesChecksums(): boolean {
    return this.#inner instanceof EnvelopeOfProtocol4;
  }

  switchTo(envelope: Envelope): void {
    this.#inner = envelope;
  }

  sizeOf(packetBytes: number, checksum: boolean): number {
    return this.#inner.sizeOf(packetBytes, checksum);
  }

  open(datagram: Uint8Array): Uint8Array {
    let isOpened = false;
    try {
      const packet = this.#inner.open(datagram);
      isOpened = true;
      return packet;
    } finally {
      this.#report(datagram, isOpened);
    }
  }

  seal(buffer: Uint8Array, start: number, end: number, checksum: boolean): Uint8Array {
    return this.#inner.seal(buffer, start, end, checksum);
  }
}

/**
 * The counterpart of `SwitchedEnvelope` for streams. Each stream keeps the envelope with which it
 * began.
 */
class SwitchedStreams extends StreamEnvelope {
  readonly #isActive: boolean;
  #inner: StreamEnvelope = new StreamEnvelope();

  constructor(isActive: boolean) {
    super();
    this.#isActive = isActive;
  }

  override get isPlain(): boolean {
    return !this.#isActive;
  }

  switchTo(envelope: StreamEnvelope): void {
    this.#inner = envelope;
  }

  override get hasHandshake(): boolean {
    return this.#inner.hasHandshake;
  }

  override begin(role: StreamRole, peer?: StreamPeer): WrappedStream {
    return peer === undefined ? this.#inner.begin(role) : this.#inner.begin(role, peer);
  }
}

function largestEnvelope(): Envelope {
  const label = labelBytes("x".repeat(MAX_VIRTUAL_LABEL_BYTES));
  const keyring = ringOf(virtualAead, ["any"]) as Keyring;
  const nonces = new CountedNonces(0);
  const how = { keyring, nonces, version: 1, verifyIncoming: true, verifyOutgoing: true } as const;
  const inner = new SealedEnvelope(how, label, new PlainEnvelope(crc32));
  return new LabelledEnvelope({ label, skipInboundCheck: false }, inner);
}

function ringOf(aead: Aead, keys: readonly string[]): Keyring | undefined {
  return keys.length === 0 ? undefined : new Keyring(aead, keys.map(keyNamed));
}

/** The bytes of the key with this name. @throws HearsayError `ERR_OPTION` */
export function keyNamed(name: string): Uint8Array {
  if (!/^[\w-]{1,32}$/.test(name)) {
    throw optionError("key", "a name of 1 to 32 letters, digits, - and _", name);
  }
  const bytes = new Uint8Array(KEY_BYTES);
  for (let i = 0; i < name.length; i++) bytes[i] = name.charCodeAt(i);
  return bytes;
}

/** Whether a payload was encrypted with the key of this name. */
export function sealedWith(key: string, payload: Uint8Array, label: string): boolean {
  const from = PAYLOAD_HEAD_BYTES;
  const end = payload.length - TAG_BYTES;
  if (end < from || payload[0] !== 1) return false;
  const aad = label === "" ? NO_BYTES : labelBytes(label);
  return virtualAead.importKey(keyNamed(key)).open(payload, from, end, aad) !== undefined;
}
