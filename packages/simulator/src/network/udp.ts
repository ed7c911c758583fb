/**
 * Datagrams between hosts.
 *
 *     bytes     packet ─ encode, encrypt ─▶ bytes ─▶ decrypt, decode   as a real node does
 *     objects   packet ──────────────────────────▶ packet              computes only the exact size
 *
 * Both modes deliver the same packets at the same times. `objects` is faster.
 * @module
 */
import type { Envelope } from "../../../hearsay/src/core/codec/index.ts";
import type { NodeInput, Packet } from "../../../hearsay/src/core/composition/index.ts";
import { DecodeError, isBytes } from "../../../hearsay/src/core/kernel/index.ts";
import type { Address } from "../../../hearsay/src/core/kernel/index.ts";
import type { OldDatagram } from "./datagram-faults.ts";
import { CLOGGED, LOST } from "./network.ts";
import type { Network } from "./network.ts";
import type { Due, Timeline } from "../time/timeline.ts";
import { wayKey } from "./ways.ts";

/** How packets are transported. */
export type WireMode = "bytes" | "objects";

/** The envelope of a node's packets. */
export interface PacketEnvelope extends Envelope {
  /**
   * Whether the node drops packets with a checksum, as memberlist does before protocol version 5.
   */
  readonly refusesChecksums?: boolean;
}

/** The interface of a host that datagrams use. */
export interface UdpHost {
  readonly index: number;
  readonly address: Address;
  /** The address at which other hosts see this host. It equals `address` unless NAT rewrites it. */
  readonly seenAs: Address;
  /** Called when a datagram reaches the host's socket. */
  receive(datagram: Datagram): void;
}

/** Learns what becomes of each datagram. */
export interface DatagramTap {
  /** The datagram that is being sent is on its way. */
  carried(datagram: Datagram): void;
  /** Without `datagram`, the datagram that is being sent is lost. */
  lost(why: string, datagram?: Datagram): void;
  /** A process begins to read a datagram, or has finished. */
  reading(datagram: Datagram | undefined): void;
}

/** A datagram that is in flight or is waiting in a socket's buffer. */
export class Datagram implements Due {
  readonly from: Address;
  /** The size of the payload in bytes, including the envelope. */
  readonly size: number;
  readonly content: Uint8Array | Packet;
  readonly #target: UdpHost;

  constructor(from: Address, target: UdpHost, size: number, content: Uint8Array | Packet) {
    this.from = from;
    this.size = size;
    this.content = content;
    this.#target = target;
  }

  due(): void {
    this.#target.receive(this);
  }
}

/**
 * The number of datagrams that can wait in one clogged link. Further datagrams are lost. The value
 * is the default `txqueuelen` of Linux.
 */
const CLOGGED_DATAGRAMS = 1000;
/**
 * These constants select the random number for a datagram's second latency, according to why the
 * datagram is sent again.
 */
const OF_DUPLICATES = 1;
const OF_REPLAYS = 2;
const OF_UNCLOGGED = 3;

/** A datagram that is held in a clogged link. */
interface Stuck {
  readonly number: number;
  readonly index: number;
  readonly target: UdpHost;
  readonly datagram: Datagram;
}

export class VirtualUdp {
  readonly #timeline: Timeline;
  readonly #network: Network;
  readonly #hostAt: (address: Address) => UdpHost | undefined;
  readonly mode: WireMode;
  /** Set only in a cluster that is traced. */
  tap: DatagramTap | undefined;
  /** The datagrams that are held in each clogged link, in the order in which they were sent. */
  readonly #clogged = new Map<number, Stuck[]>();

  constructor(
    timeline: Timeline,
    network: Network,
    hostAt: (address: Address) => UdpHost | undefined,
    mode: WireMode,
  ) {
    this.#timeline = timeline;
    this.#network = network;
    this.#hostAt = hostAt;
    this.mode = mode;
  }

  /** Encodes and encrypts a packet, and sends it. */
  send(from: UdpHost, envelope: Envelope, to: Address, packet: Packet, checksum: boolean): void {
    if (this.mode === "objects") {
      const size = envelope.sizeOf(packet.size, checksum);
      const { isActive } = this.#network.mischief;
      this.#carry(
        from,
        to,
        size,
        packet,
        isActive ? () => seal(packet, envelope, checksum) : undefined,
      );
    } else {
      const bytes = seal(packet, envelope, checksum);
      this.#carry(from, to, bytes.length, bytes);
    }
  }

  /** Sends bytes that a node has encrypted itself. The caller must not use them afterwards. */
  sendBytes(from: UdpHost, to: Address, bytes: Uint8Array): void {
    this.#carry(from, to, bytes.length, bytes);
  }

  /** @param sealed returns the bytes of the packet, for faults that operate on bytes */
  #carry(
    from: UdpHost,
    to: Address,
    size: number,
    content: Uint8Array | Packet,
    sealed?: () => Uint8Array,
  ): void {
    const { seenAs, index } = from;
    const target = this.#hostAt(to);
    const latency = this.#network.datagram(index, target?.index ?? -1, size);
    if (seenAs !== from.address) this.#network.rewrite();
    if (this.#network.mischief.isActive) {
      if (this.#network.mischief.corrupts(this.#network.datagrams)) {
        const bytes = sealed?.() ?? (content as Uint8Array);
        this.#network.mischief.flip(bytes, this.#network.datagrams);
        content = bytes;
      }
      this.#duplicateAndReplay({ index, from: seenAs, to, size, content }, latency, target);
    }
    if (target === undefined) return this.tap?.lost("no node has this address");
    if (latency === LOST) return this.tap?.lost(this.#network.lossOf(index, target.index, size));
    const datagram = new Datagram(seenAs, target, size, content);
    this.tap?.carried(datagram);
    if (latency === CLOGGED) this.#hold(index, target, datagram);
    else this.#timeline.after(latency, datagram);
  }

  /** Sends bytes that no node has produced. `from` is the spoofed source address. */
  inject(from: Address, to: Address, bytes: Uint8Array): void {
    const target = this.#hostAt(to);
    if (target !== undefined) {
      this.#timeline.after(0, new Datagram(from, target, bytes.length, bytes.slice()));
    }
  }

  /** Sends the held datagrams of links that are no longer clogged, in their original order. */
  flush(): void {
    for (const [way, stuck] of this.#clogged) {
      const { index, target } = stuck[0] as Stuck;
      if (this.#network.isClogged(index, target.index)) continue;
      this.#clogged.delete(way);
      for (const { datagram, number } of stuck) {
        const latency = this.#network.again(index, target.index, number, OF_UNCLOGGED);
        if (latency !== LOST) this.#timeline.after(latency, datagram);
        else this.tap?.lost(this.#network.lossOf(index, target.index, datagram.size), datagram);
      }
    }
  }

  /** Randomly duplicates this datagram and replays an old datagram. */
  #duplicateAndReplay(sent: OldDatagram, latency: number, target: UdpHost | undefined): void {
    const { mischief, datagrams: number } = this.#network;
    const old = mischief.replays(number);
    if (old !== undefined && this.#sendAgain(old, this.#hostAt(old.to), number, OF_REPLAYS)) {
      mischief.struck("replay");
    }
    mischief.remember(number, () => ({ ...sent, content: copyOf(sent.content) }));
    if (latency < 0 || !mischief.duplicates(number)) return;
    if (this.#sendAgain(sent, target, number, OF_DUPLICATES)) mischief.struck("duplicate");
  }

  #sendAgain(
    { index, from, size, content }: OldDatagram,
    target: UdpHost | undefined,
    number: number,
    aspect: number,
  ): boolean {
    if (target === undefined) return false;
    const latency = this.#network.again(index, target.index, number, aspect);
    if (latency === LOST) return false;
    this.#timeline.after(latency, new Datagram(from, target, size, copyOf(content)));
    return true;
  }

  #hold(index: number, target: UdpHost, datagram: Datagram): void {
    const way = wayKey(index, target.index);
    const stuck = this.#clogged.get(way) ?? [];
    if (stuck.length === CLOGGED_DATAGRAMS) {
      this.tap?.lost("a full queue", datagram);
      return this.#network.overflow();
    }
    stuck.push({ number: this.#network.datagrams, index, target, datagram });
    this.#clogged.set(way, stuck);
  }
}

/** Opening a packet overwrites its bytes, so a second receiver needs a copy. */
function copyOf(content: Uint8Array | Packet): Uint8Array | Packet {
  return isBytes(content) ? content.slice() : content;
}

/**
 * Opens a datagram for the node with this `envelope`.
 * @throws DecodeError when the envelope cannot be opened
 */
export function inputOf(datagram: Datagram, envelope: PacketEnvelope): NodeInput {
  const { from, content, size } = datagram;
  if (isBytes(content)) {
    return { type: "datagram", from, bytes: envelope.open(content) };
  }
  // Packets travel as objects only if their envelope can add nothing but a checksum, so extra bytes
  // imply a checksum.
  if (envelope.refusesChecksums === true && size > content.size) throw refusedChecksum();
  return { type: "packet", from, packet: content };
}

/** Returns the error of an implementation that does not support checksums. */
export function refusedChecksum(): DecodeError {
  return new DecodeError("unsupported", "a checksum");
}

/** Overwrites the bytes of an input when they are no longer valid. */
export function poison(bytes: Uint8Array): void {
  bytes.fill(0xdd);
}

function seal(packet: Packet, envelope: Envelope, checksum: boolean): Uint8Array {
  const start = envelope.headroomBytes;
  const buffer = new Uint8Array(packet.size + envelope.overheadBytes);
  const end = packet.encodeInto(buffer, start);
  return envelope.seal(buffer, start, end, checksum);
}
