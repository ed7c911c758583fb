/**
 * The TCP fallback sends packets over links to peers that datagrams do not reach.
 *
 *     packet ─▶ which path? ─┬─ as a datagram ────────────▶ host
 *                            ├─ link is up ───────────────▶ frame [E3][packet]
 *                            └─ link is being opened ─────▶ queue of at most 32 packets
 *
 *     a response                      on the path on which the request arrived
 *     this node is `streamsOnly`      on a link, or dropped and counted if there is none
 *     the peer is `streamsOnly`       on a link
 *     after the signal `packetsLost`  on a link, until `packetsPass`
 *     `UdpMonitor` suspects UDP       on a link; a packet to an address also as a datagram
 *     otherwise                       as a datagram
 *
 * The choice is invisible to tenants, because a packet may be lost on either path. Links are dialed
 * on demand, shared with tenants, and released after a minute of inactivity. When the link limit is
 * reached, the least recently used link is released. A gossip node has a lower limit, because its
 * number of links must not grow with the cluster. It also releases a link that was opened for a
 * probe as soon as a quick reply arrives.
 *
 * A dead connection accepts packets but delivers none. `peerDown` or a second `packetsLost`
 * therefore aborts a silent link, and the next packet causes a new dial.
 * @see docs/protocols/sessions.md#packets-on-links, docs/discovery.md#networks-without-udp
 * @module
 */
import {
  later,
  LazyMap,
  MINUTE_MS,
  NEVER,
  NO_CHANNELS,
  NO_PEER,
  RESPONSE_MS,
  STREAMS_ONLY,
} from "../kernel/index.ts";
import type { Address, Instant, NodeSignal, PeerId, Peers } from "../kernel/index.ts";
import { frameOf } from "./frames.ts";
import type { Links } from "./links.ts";
import type { NodeCall } from "./node-call.ts";
import type { Packet } from "./packet.ts";
import type { UdpMonitor } from "./udp-monitor.ts";

/**
 * The first byte of a frame that contains a packet. The messages of channels begin with 08 instead.
 */
export const PACKET_FRAME = 0xe3;

/**
 * The ID under which the TCP fallback holds references to links. Tenants use their index as the ID.
 */
export const TCP_FALLBACK = -1;

/**
 * A link that has carried no packet for this long is released. A longer time would save dials but
 * keep more sockets open.
 */
const IDLE_MS = MINUTE_MS;
/**
 * The maximum number of links that a gossip node keeps for packets. For comparison, the view of the
 * rumor protocol has 30 peers.
 */
const MAX_GOSSIP_LINKS = 48;
/**
 * If a gossip node has more links than this in total, it closes an evicted link itself instead of
 * waiting for the dialer to close it.
 */
const CROWDED_LINKS = 64;
/**
 * The maximum number of packets that wait for one link to open. Later packets are dropped
 * (`ferryFull`), because protocols tolerate packet loss and old packets are of little use.
 */
const MAX_WAITING = 32;

interface FallbackLink {
  usedAt: Instant;
  /**
   * Whether this node has sent only the overlay's probes on the link. If so, `usedAt` is the time
   * of the first probe.
   */
  isForProbe: boolean;
  /** The frames to send when the link comes up. */
  readonly waiting: Uint8Array[];
}

export class TcpFallback {
  /** Set only in a node without membership, all of whose peers support links. */
  readonly monitor: UdpMonitor | undefined;
  readonly #streamsOnly: boolean;
  readonly #peers: Peers;
  readonly #links: Links;
  readonly #call: NodeCall;
  /**
   * Peers that datagrams do not reach. Usually `undefined`, which is fast to check for each packet.
   */
  private blocked: Set<PeerId> | undefined;
  /** The links in use, ordered from least to most recently used. */
  private readonly used = new LazyMap<PeerId, FallbackLink>();
  /** The sender of the message being handled, and whether it came on a link. */
  #requester: PeerId = NO_PEER;
  #isRequestOnLink = false;
  /** When `timeout` must next be called. It is cached, because every input reads it. */
  deadline: Instant = NEVER;
  /** Bytes of the packets that were not sent as datagrams. */
  bytesSent = 0;
  bytesReceived = 0;

  constructor(
    streamsOnly: boolean,
    peers: Peers,
    links: Links,
    call: NodeCall,
    monitor?: UdpMonitor,
  ) {
    this.monitor = monitor;
    this.#call = call;
    this.#streamsOnly = streamsOnly;
    this.#peers = peers;
    this.#links = links;
  }

  /** Marks subsequent packets to `peer` as responses. Pass `NO_PEER` to clear the mark. */
  setRequester(peer: PeerId, onLink: boolean): void {
    this.#requester = peer;
    this.#isRequestOnLink = onLink;
  }

  /** Sends a packet as a datagram or on a link. `peer` may be `NO_PEER`. */
  send(to: Address, peer: PeerId, packet: Packet, checksum: boolean, isProbe: boolean): void {
    const linkPeer = this.#linkPeerFor(to, peer);
    if (linkPeer === NO_PEER && !this.#streamsOnly) {
      return this.#call.host.datagram(to, peer, packet, checksum);
    }
    // The overlay's probes are sent to addresses. Send them as datagrams too, because their
    // responses show when UDP works again.
    const isTest =
      this.monitor?.isBlocked === true && peer === NO_PEER && linkPeer !== this.#requester;
    if (isTest && !this.#streamsOnly) this.#call.host.datagram(to, peer, packet, checksum);
    this.bytesSent += packet.size;
    this.#call.observer?.packet(to, packet, "link");
    if (linkPeer === NO_PEER) this.#call.drop("noDatagrams");
    else this.#sendOnLink(linkPeer, packet, isProbe && linkPeer !== this.#requester);
  }

  /**
   * Called after the tenants have handled a packet from this link. A gossip node counts accepted
   * links against its limit too, because all nodes send to the same few seeds.
   */
  onPacket(peer: PeerId): void {
    if (this.monitor === undefined || !this.#links.isUp(peer)) return;
    const link = this.used.get(peer);
    if (link !== undefined) {
      // Keep the link after a slow reply, because a join would time out if it had to dial again.
      if (link.isForProbe && this.#call.now < later(link.usedAt, RESPONSE_MS)) this.#release(peer);
    } else if (!this.#links.isDialed(peer)) {
      this.#touch(peer, { usedAt: this.#call.now, isForProbe: false, waiting: [] });
      this.#hold(peer);
    }
  }

  handleSignal(signal: NodeSignal): void {
    const { type, peer } = signal;
    switch (type) {
      case "packetsLost":
        if (this.#isStreamsOnly(peer) || this.#isBlocked(peer)) this.#links.dropIfSilent(peer);
        else if (this.#peers.channelsOf(peer) !== NO_CHANNELS) this.#markBlocked(peer);
        return;
      case "packetsPass":
        this.blocked?.delete(peer);
        return;
      case "peerDown":
        this.blocked?.delete(peer);
        if (!this.used.delete(peer)) return;
        this.#reschedule();
        if (signal.reason === "failed") this.#links.drop(peer);
        else this.#links.release(TCP_FALLBACK, peer);
        return;
      default:
    }
  }

  /** Sends the packets that waited for this link. */
  linkUp(peer: PeerId): void {
    const waiting = this.used.get(peer)?.waiting.splice(0) ?? [];
    for (const frame of waiting) this.#links.sendFramed(peer, frame, false);
  }

  /** Drops the packets that waited for this link. */
  linkDown(peer: PeerId): void {
    const waiting = this.used.get(peer)?.waiting.splice(0) ?? [];
    for (const _ of waiting) this.#call.drop("noLink");
    // Remove the entry, so that closed links do not evict open links.
    if (this.monitor !== undefined && this.used.delete(peer)) this.#reschedule();
  }

  timeout(): void {
    for (const [peer, { usedAt }] of this.used) {
      if (later(usedAt, IDLE_MS) > this.#call.now) return;
      this.#release(peer);
    }
  }

  /**
   * Returns the peer over whose link the packet should be sent, or `NO_PEER` if no link is to be
   * used.
   */
  #linkPeerFor(to: Address, peer: PeerId): PeerId {
    // A message to an address has no name, but a peer with that address may be known.
    const known = peer === NO_PEER ? this.#peerAt(to) : peer;
    if (known === NO_PEER) return NO_PEER;
    if (this.monitor !== undefined) {
      if (known === this.#requester) return this.#isRequestOnLink ? known : NO_PEER;
      if (this.monitor.isBlocked || this.#streamsOnly) return known;
    }
    if (this.#isStreamsOnly(known)) {
      return this.#peers.channelsOf(known) === NO_CHANNELS ? NO_PEER : known;
    }
    if (peer === NO_PEER) return NO_PEER;
    if (peer === this.#requester) return this.#isRequestOnLink ? peer : NO_PEER;
    return this.#isBlocked(peer) ? peer : NO_PEER;
  }

  /**
   * Returns the peer at an address. The requester takes precedence, because an earlier process with
   * the same address may still be in the peer table.
   */
  #peerAt(address: Address): PeerId {
    const isAnswer = this.#isRequestOnLink && this.#peers.addressOf(this.#requester) === address;
    return isAnswer ? this.#requester : this.#peers.at(address);
  }

  #isBlocked(peer: PeerId): boolean {
    return this.blocked?.has(peer) === true;
  }

  #markBlocked(peer: PeerId): void {
    this.blocked ??= new Set();
    this.blocked.add(peer);
  }

  /** Whether this node or the peer uses no datagrams. */
  #isStreamsOnly(peer: PeerId): boolean {
    return this.#streamsOnly || this.#peers.understands(peer, STREAMS_ONLY);
  }

  #sendOnLink(peer: PeerId, packet: Packet, isProbe: boolean): void {
    const frame = frameOf(1 + packet.size, (target, at) => {
      target[at] = PACKET_FRAME;
      packet.encodeInto(target, at + 1);
    });
    const known = this.used.get(peer);
    const link = known ?? { usedAt: this.#call.now, isForProbe: isProbe, waiting: [] };
    link.isForProbe &&= isProbe;
    // Probes must not keep a link open that other packets no longer need.
    if (known === undefined || !isProbe) this.#touch(peer, link);
    const isUp = this.#links.isUp(peer);
    if (!isUp && link.waiting.length >= MAX_WAITING) return this.#call.drop("ferryFull");
    if (!isUp) link.waiting.push(frame);
    if (known === undefined || !isUp) this.#hold(peer);
    if (isUp) this.#links.sendFramed(peer, frame, false, peer === this.#requester);
  }

  #touch(peer: PeerId, link: FallbackLink): void {
    link.usedAt = this.#call.now;
    this.used.delete(peer);
    this.used.set(peer, link);
    this.#reschedule();
  }

  #hold(peer: PeerId): void {
    const links = this.#links;
    for (const other of this.used.keys()) {
      const isSurplus = this.monitor !== undefined && this.used.size > MAX_GOSSIP_LINKS;
      if (!(isSurplus || links.isFull) || other === peer) break;
      this.#release(other);
      const isCrowded = isSurplus && links.size > CROWDED_LINKS;
      if (isCrowded && links.isOnlyFor(TCP_FALLBACK, other)) links.close(other);
    }
    links.hold(TCP_FALLBACK, peer);
  }

  #release(peer: PeerId): void {
    this.linkDown(peer);
    this.used.delete(peer);
    this.#reschedule();
    this.#links.release(TCP_FALLBACK, peer);
  }

  #reschedule(): void {
    const [first] = this.used.values();
    this.deadline = first === undefined ? NEVER : later(first.usedAt, IDLE_MS);
  }
}
