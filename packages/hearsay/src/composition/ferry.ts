/**
 * The TCP fallback: sends packets on links to peers that datagrams do not reach.
 *
 *     packet ─▶ which way? ─┬─ as a datagram ────────────▶ host
 *                           ├─ link is up ───────────────▶ frame [E3][packet]
 *                           └─ link is on its way ───────▶ waits for it, 32 packets at most
 *
 * an answer                       goes the way that the request came
 *     this node is `streamsOnly`      on a link; without one it is dropped and counted
 *     the peer is `streamsOnly`       on a link
 *     after the signal `packetsLost`  on a link, until `packetsPass`
 *     else                            as a datagram
 *
 * Tenants do not notice, because a packet may be lost either way. Links are dialed on demand,
 * shared with tenants, and released after an idle minute. At the limit of links, the least recently
 * used one is released.
 *
 * A dead connection accepts packets and delivers none. So `peerDown`, or a second `packetsLost`,
 * drops the link, and the next packet dials again.
 * @see docs/decisions/0013-packets-on-links.md, docs/tcp-only.md
 * @module
 */
import { later, NEVER, NO_CHANNELS, NO_PEER, STREAMS_ONLY } from "../kernel/index.ts";
import type { Address, Instant, NodeSignal, PeerId, Peers } from "../kernel/index.ts";
import { frameOf } from "./frames.ts";
import type { Links } from "./links.ts";
import type { Packet } from "./packet.ts";
import type { Turn } from "./turn.ts";

/** First byte of a frame that holds a packet; channels' messages begin with 08. */
export const PACKET_FRAME = 0xe3;

/** The holder id of the TCP fallback. Tenants use their index. */
export const FERRY = -1;

/**
 * A link that has carried no packet for this time is released. Our choice: longer saves dials, and
 * keeps more sockets open.
 */
const IDLE_MS = 60_000;
/**
 * Packets that wait for one link to open. Later ones are lost (`ferryFull`). Our choice: packets
 * may be lost anyway, and old ones are of little use.
 */
const MAX_WAITING = 32;

interface Crossing {
  usedAt: Instant;
  /** Frames that go out when the link is up. */
  readonly waiting: Uint8Array[];
}

interface SavedCrossing {
  readonly peer: PeerId;
  readonly usedAt: Instant;
  readonly waiting: readonly Uint8Array[];
}

export interface SavedFerry {
  readonly lost: readonly PeerId[];
  readonly crossings: readonly SavedCrossing[];
  readonly bytesSent: number;
  readonly bytesReceived: number;
}

export class Ferry {
  readonly #streamsOnly: boolean;
  readonly #peers: Peers;
  readonly #links: Links;
  /**
   * Peers that datagrams do not reach. Usually `undefined`, which is fast to check for each packet.
   */
  #lost: Set<PeerId> | undefined;
  /** Least recently used first. */
  readonly #crossings = new Map<PeerId, Crossing>();
  /** The sender of the message being handled, and whether it came on a link. */
  #asker: PeerId = NO_PEER;
  #askedOnLink = false;
  /** When `timeout` must next be called. A field, because every input reads it. */
  deadline: Instant = NEVER;
  /** Bytes of the packets that were not sent as datagrams. */
  bytesSent = 0;
  bytesReceived = 0;

  constructor(streamsOnly: boolean, peers: Peers, links: Links) {
    this.#streamsOnly = streamsOnly;
    this.#peers = peers;
    this.#links = links;
  }

  /** From now on, packets to `peer` count as answers. `NO_PEER` resets that. */
  hear(peer: PeerId, onLink: boolean): void {
    this.#asker = peer;
    this.#askedOnLink = onLink;
  }

  /** Sends a packet as a datagram or on a link. `peer` may be `NO_PEER`. */
  send(to: Address, peer: PeerId, packet: Packet, checksum: boolean, turn: Turn): void {
    const passenger = this.#passenger(to, peer);
    if (passenger === NO_PEER && !this.#streamsOnly) {
      return turn.host.datagram(to, peer, packet, checksum);
    }
    this.bytesSent += packet.size;
    if (passenger === NO_PEER) turn.drop("noDatagrams");
    else this.#cross(passenger, packet, turn);
  }

  handleSignal(signal: NodeSignal, turn: Turn): void {
    const { type, peer } = signal;
    switch (type) {
      case "packetsLost":
        if (this.#goesByNature(peer) || this.#isLost(peer)) this.#links.drop(peer, turn);
        else if (this.#peers.channelsOf(peer) !== NO_CHANNELS) this.#lose(peer);
        return;
      case "packetsPass":
        this.#lost?.delete(peer);
        return;
      case "peerDown":
        this.#lost?.delete(peer);
        if (!this.#crossings.delete(peer)) return;
        this.#reschedule();
        if (signal.reason === "failed") this.#links.drop(peer, turn);
        else this.#links.release(FERRY, peer, turn);
        return;
      default:
    }
  }

  /** Sends the packets that waited for this link. */
  linkUp(peer: PeerId, turn: Turn): void {
    const waiting = this.#crossings.get(peer)?.waiting.splice(0) ?? [];
    for (const frame of waiting) this.#links.writer.sendFramed(peer, frame, false, turn);
  }

  /** Drops the packets that waited for this link. */
  linkDown(peer: PeerId, turn: Turn): void {
    const waiting = this.#crossings.get(peer)?.waiting.splice(0) ?? [];
    for (const _ of waiting) turn.drop("noLink");
  }

  timeout(turn: Turn): void {
    for (const [peer, { usedAt }] of this.#crossings) {
      if (later(usedAt, IDLE_MS) > turn.now) return;
      this.#letGo(peer, turn);
    }
  }

  save(): SavedFerry {
    const crossings = [...this.#crossings].map(([peer, { usedAt, waiting }]) => {
      return { peer, usedAt, waiting: [...waiting] };
    });
    const { bytesSent, bytesReceived } = this;
    return { lost: [...(this.#lost ?? [])], crossings, bytesSent, bytesReceived };
  }

  restore({ lost, crossings, bytesSent, bytesReceived }: SavedFerry): void {
    this.bytesSent = bytesSent;
    this.bytesReceived = bytesReceived;
    for (const peer of lost) this.#lose(peer);
    for (const { peer, usedAt, waiting } of crossings) {
      this.#crossings.set(peer, { usedAt, waiting: [...waiting] });
    }
    this.#reschedule();
  }

  /** The peer to reach on a link, or `NO_PEER`. */
  #passenger(to: Address, peer: PeerId): PeerId {
    // A message to an address has no name, but a peer with that address may be known.
    const known = peer === NO_PEER ? this.#peers.at(to) : peer;
    if (known === NO_PEER) return NO_PEER;
    if (this.#goesByNature(known)) {
      return this.#peers.channelsOf(known) === NO_CHANNELS ? NO_PEER : known;
    }
    if (peer === NO_PEER) return NO_PEER;
    if (peer === this.#asker) return this.#askedOnLink ? peer : NO_PEER;
    return this.#isLost(peer) ? peer : NO_PEER;
  }

  #isLost(peer: PeerId): boolean {
    return this.#lost?.has(peer) === true;
  }

  #lose(peer: PeerId): void {
    this.#lost ??= new Set();
    this.#lost.add(peer);
  }

  /** Whether this node or the peer uses no datagrams. */
  #goesByNature(peer: PeerId): boolean {
    return this.#streamsOnly || this.#peers.understands(peer, STREAMS_ONLY);
  }

  #cross(peer: PeerId, packet: Packet, turn: Turn): void {
    const frame = frameOf(1 + packet.size, (target, at) => {
      target[at] = PACKET_FRAME;
      packet.encodeInto(target, at + 1);
    });
    const known = this.#crossings.get(peer);
    const crossing = known ?? { usedAt: turn.now, waiting: [] };
    crossing.usedAt = turn.now;
    this.#crossings.delete(peer);
    this.#crossings.set(peer, crossing);
    this.#reschedule();
    const isUp = this.#links.isUp(peer);
    if (!isUp && crossing.waiting.length >= MAX_WAITING) return turn.drop("ferryFull");
    if (!isUp) crossing.waiting.push(frame);
    if (known === undefined || !isUp) this.#hold(peer, turn);
    if (isUp) this.#links.writer.sendFramed(peer, frame, false, turn);
  }

  #hold(peer: PeerId, turn: Turn): void {
    for (const other of this.#crossings.keys()) {
      if (!this.#links.isFull || other === peer) break;
      this.#letGo(other, turn);
    }
    this.#links.hold(FERRY, peer, turn);
  }

  #letGo(peer: PeerId, turn: Turn): void {
    this.linkDown(peer, turn);
    this.#crossings.delete(peer);
    this.#reschedule();
    this.#links.release(FERRY, peer, turn);
  }

  #reschedule(): void {
    const [first] = this.#crossings.values();
    this.deadline = first === undefined ? NEVER : later(first.usedAt, IDLE_MS);
  }
}
