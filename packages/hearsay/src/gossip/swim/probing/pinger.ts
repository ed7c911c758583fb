/**
 * Implements memberlist's ping messages. `Pinger` sends pings by whichever route reaches the
 * member, answers the pings of other nodes, and relays pings for members that cannot reach their
 * target.
 *
 *     this node       the member         packets travel
 *     has UDP         has UDP            as datagrams; if they are lost, on a link (hearsay only)
 *     has UDP         is streamsOnly     on a link
 *     is streamsOnly  a hearsay node     on a link
 *     is streamsOnly  a memberlist node  not at all: TCP pings and state exchanges replace them
 *
 * A _link_ is a TCP connection that carries packets. The node's composition layer routes packets
 * over links, so membership only handles the last case itself.
 *
 * Source addresses can be forged, and so can addresses in messages. To prevent reflection attacks,
 * an answer goes only to the source of the packet, or to a member.
 * @see docs/protocols/swim.md, docs/discovery.md#networks-without-udp
 * @module
 */
import {
  addressPort,
  formatAddress,
  NO_CHANNELS,
  STREAMS_ONLY,
} from "../../../core/kernel/index.ts";
import type { Address, PeerId, Peers, ProbeSeq } from "../../../core/kernel/index.ts";
import type { MembershipConfig } from "../config.ts";
import type { CurrentCall } from "../current-call.ts";
import type { LocalMember } from "../members/local-member.ts";
import { viewOf } from "../members/member.ts";
import type { Member } from "../members/member.ts";
import type { MemberTable } from "../members/member-table.ts";
import { knowsTcpPings } from "../versions.ts";
import { MAX_OWN_ACK_PAYLOAD_BYTES } from "../wire.ts";
import type { Ack, IndirectPing, Nack, Ping } from "../wire.ts";
import { Inquiries } from "./inquiries.ts";
import { PingNumbers, UNUSED_SEQ } from "./ping-numbers.ts";
import type { ProberEffects } from "./prober.ts";
import { Relay } from "./relay.ts";
import type { RelayEffects } from "./relay.ts";
import { TcpPinger } from "./tcp-pinger.ts";
import { UdpWatch } from "./udp-watch.ts";

type ClaimedSource = Pick<Ping, "sourceAddr" | "sourcePort">;

interface PingerInit {
  readonly peers: Peers;
  /** Returns the ack payload to use while the application has not set one. */
  readonly ackPayload?: (() => Uint8Array | undefined) | undefined;
  /** Called when a further member turns out to answer only over TCP. */
  readonly blocked?: () => void;
  /** Called with the name in each ping that this node answers. */
  readonly pinged?: (name: string) => void;
}

export class Pinger implements ProberEffects, RelayEffects {
  readonly numbers: PingNumbers = new PingNumbers();
  readonly relay: Relay;
  readonly inquiries: Inquiries;
  readonly tcpPinger: TcpPinger = new TcpPinger();
  readonly udpWatch: UdpWatch = new UdpWatch();
  readonly unreachable: ProberEffects["unreachable"];
  /** The payload that the application has set for acks to members. */
  ackPayload: Uint8Array | undefined;
  readonly #config: MembershipConfig;
  readonly #peers: Peers;
  readonly #defaultPayload: PingerInit["ackPayload"];
  readonly #blocked: PingerInit["blocked"];
  readonly #pinged: PingerInit["pinged"];
  readonly #call: CurrentCall;
  readonly #table: MemberTable;
  readonly #local: LocalMember;
  /** This node's name and address in their wire form. */
  readonly #source: Pick<Ping, "sourceAddr" | "sourcePort" | "sourceNode">;

  constructor(
    config: MembershipConfig,
    init: PingerInit,
    call: CurrentCall,
    table: MemberTable,
    local: LocalMember,
    unreachable: ProberEffects["unreachable"],
  ) {
    this.#config = config;
    this.#peers = init.peers;
    this.#defaultPayload = init.ackPayload;
    this.#blocked = init.blocked;
    this.#pinged = init.pinged;
    this.#call = call;
    this.#table = table;
    this.#local = local;
    const { node, addr, port } = local.member.aliveClaim;
    this.#source = { sourceAddr: addr, sourcePort: port, sourceNode: node };
    this.relay = new Relay(config, this.numbers);
    this.inquiries = new Inquiries(config, call, this);
    this.unreachable = unreachable;
  }

  // Routes.

  /** Whether this node uses only streams, and no datagrams. */
  get streamsOnly(): boolean {
    return this.#peers.understands(this.#local.member.peer, STREAMS_ONLY);
  }

  /** Whether packets reach the member, as datagrams or on a link. */
  getsPackets({ peer }: Member): boolean {
    return !this.streamsOnly || this.#peers.channelsOf(peer) !== NO_CHANNELS;
  }

  /** Whether this node or the member uses no datagrams. */
  areStreamsOnly({ peer }: Member): boolean {
    return this.streamsOnly || this.#peers.understands(peer, STREAMS_ONLY);
  }

  /** Whether a TCP ping is the only way to reach the member if datagrams do not. */
  needsTcpPing({ peer, versions }: Member): boolean {
    const hasLinks = this.#peers.channelsOf(peer) !== NO_CHANNELS;
    return this.#config.tcpPing && !hasLinks && knowsTcpPings(versions);
  }

  // Sending pings.

  /**
   * Pings a member. A ping to a suspect member also carries the suspicion (Lifeguard's buddy
   * system), so that the member can refute it even if gossip has not reached it.
   */
  ping(target: Member, seq: ProbeSeq): void {
    if (!this.getsPackets(target)) return this.tcpPing(target, seq);
    const ping = this.pingOf(target.name, seq);
    const isBuddy = target.state === "suspect" && this.#config.buddy;
    const suspicion = isBuddy
      ? this.#local.suspicionOf(target.name, target.incarnation)
      : undefined;
    this.#call.effects.send(target.peer, ping, suspicion);
    if (this.udpWatch.isBlocked(target)) this.#tryDatagram(target);
  }

  /** Tests whether datagrams reach the member again. */
  #tryDatagram(target: Member): void {
    const seq = this.numbers.next("udpWatch");
    const replaced = this.udpWatch.handleTrial(target, seq);
    if (replaced !== undefined) this.numbers.release(replaced);
    this.pingByDatagram(target.address, target.name, seq);
  }

  /**
   * Pings a member in order to fetch the gossip that is piggybacked on its ack. The ping itself
   * carries no gossip, because that member is busy.
   */
  fetchUpdates(target: Member): void {
    if (!this.getsPackets(target)) return;
    this.#call.effects.sendTo(target.address, this.pingOf(target.name, UNUSED_SEQ), "alone");
  }

  /** Pings the node at `address`, which answers only if it has that name. */
  pingAt(address: Address, name: string, seq: ProbeSeq): void {
    const ping = this.pingOf(name, seq);
    const member = this.#table.at(address);
    if (member !== undefined && this.udpWatch.isBlocked(member)) {
      return this.#call.effects.send(member.peer, ping);
    }
    const isReached = member === undefined ? !this.streamsOnly : this.getsPackets(member);
    if (isReached) this.#call.effects.sendTo(address, ping);
    else this.tcpPinger.ping(address, ping, this.#call.effects);
  }

  /** Like `pingAt`, but always on a new connection, so that a closed port is noticed. */
  pingByStream(address: Address, name: string, seq: ProbeSeq): void {
    this.tcpPinger.ping(address, this.pingOf(name, seq), this.#call.effects);
  }

  /** Like `pingAt`, but always as a datagram. */
  pingByDatagram(address: Address, name: string, seq: ProbeSeq): void {
    this.#call.effects.sendTo(address, this.pingOf(name, seq));
  }

  pingRequest(relay: Member, target: Member, seq: ProbeSeq, wantsNack: boolean): void {
    this.#call.effects.send(relay.peer, {
      type: "indirectPing",
      seq,
      target: target.aliveClaim.addr,
      port: target.aliveClaim.port,
      node: target.name,
      nack: wantsNack,
      ...this.#source,
    });
  }

  tcpPing(target: Member, seq: ProbeSeq): void {
    const ping = this.pingOf(target.name, seq);
    this.tcpPinger.ping(target.address, ping, this.#call.effects);
  }

  endTcpPing(seq: ProbeSeq): void {
    this.tcpPinger.end(seq, this.#call.effects);
  }

  pingOf(node: string, seq: ProbeSeq): Ping {
    const { sourceAddr, sourcePort, sourceNode } = this.#source;
    return { type: "ping", seq, node, sourceAddr, sourcePort, sourceNode };
  }

  // The results of probes.

  probed(member: Member, rttMs: number, payload: Uint8Array | undefined): void {
    this.#call.effects.notify({
      type: "probed",
      member: viewOf(member),
      rttMs,
      payload,
      at: this.#call.now,
    });
    this.#call.effects.signal({ type: "probed", peer: member.peer, rttMs, payload });
  }

  reachableByTcp(target: Member): void {
    if (!this.areStreamsOnly(target)) {
      if (!this.udpWatch.isBlocked(target)) this.#blocked?.();
      return this.udpWatch.handleTcpOnlyAck(target, this.#call.now, this.#call.effects);
    }
    // UDP is not in use, so it cannot be blocked. Instead, the link that should have carried the
    // ack is stuck.
    this.drop("linkStuck");
    this.#call.effects.signal({ type: "packetsLost", peer: target.peer });
  }

  // Answering pings from other nodes.

  handlePing(ping: Ping, from: Address, peer: PeerId): void {
    const isMeant = ping.node === "" || ping.node === this.#source.sourceNode;
    if (!isMeant) return this.drop("pingOfAnother");
    this.#pinged?.(ping.sourceNode);
    // Most pings come from a member, and the address in the message is the same as the packet's
    // source.
    const isUsual = this.#table.byPeer(peer)?.aliveClaim.isAt(ping.sourceAddr, ping.sourcePort);
    if (isUsual === true) this.#ack(peer, ping.seq);
    else this.#ackTo(this.#replyAddress(ping, from), ping.seq);
  }

  handleIndirectPing(request: IndirectPing, from: Address): void {
    const { seq, node: targetName, nack: wantsNack } = request;
    const port = request.port === 0 ? addressPort(this.#local.member.address) : request.port;
    const target = formatAddress(request.target, port);
    if (target === undefined) return this.drop("badAddress");
    const replyTo = this.#replyAddress(request, from);
    // A request must not make this node ping a non-member, so such a request gets at most a nack.
    if (this.#table.at(target) === undefined) {
      this.drop("relayToStranger");
      if (wantsNack) this.relayNack(replyTo, seq);
      return;
    }
    const probe = { seq, target, targetName, replyTo, wantsNack };
    this.relay.handleRequest(probe, this.#call.now, this);
  }

  setAckPayload(payload: Uint8Array | undefined): void {
    if ((payload?.length ?? 0) > MAX_OWN_ACK_PAYLOAD_BYTES) this.drop("ackPayloadTooLarge");
    else this.ackPayload = payload?.length === 0 ? undefined : payload;
  }

  relayPing(target: Address, targetName: string, seq: ProbeSeq, isForItself: boolean): void {
    if (isForItself) this.pingByDatagram(target, targetName, seq);
    else this.pingAt(target, targetName, seq);
  }

  relayAck(to: Address, seq: ProbeSeq): void {
    this.#reply(to, { type: "ack", seq, payload: undefined });
  }

  relayNack(to: Address, seq: ProbeSeq): void {
    this.#reply(to, { type: "nack", seq });
  }

  drop(reason: string): void {
    this.#call.effects.drop(reason);
  }

  /**
   * Returns the address to reply to, which by default is the source of the packet. The address in
   * the message is used only if it belongs to a member, because otherwise any sender could direct
   * packets at any address.
   */
  #replyAddress({ sourceAddr, sourcePort }: ClaimedSource, from: Address): Address {
    if (sourceAddr.length === 0 || sourcePort === 0) return from;
    const claimed = formatAddress(sourceAddr, sourcePort);
    return claimed === undefined || this.#table.at(claimed) === undefined ? from : claimed;
  }

  /**
   * Sends an ack to a member. Only members get the payload, which prevents amplification and leaks.
   * After this node has left, the ack also carries its leave claim, because the pinging member has
   * missed the claim and the other members no longer gossip it.
   */
  #ack(member: PeerId, seq: ProbeSeq): void {
    const ack: Ack = { type: "ack", seq, payload: this.ackPayload ?? this.#defaultPayload?.() };
    this.#call.effects.send(member, ack, this.#local.leaveClaim);
  }

  /** Sends an ack to an address that may or may not belong to a member. */
  #ackTo(to: Address, seq: ProbeSeq): void {
    const member = this.#table.at(to);
    if (member !== undefined) return this.#ack(member.peer, seq);
    const { effects } = this.#call;
    const { leaveClaim } = this.#local;
    effects.sendTo(to, { type: "ack", seq, payload: undefined }, "alone");
    if (leaveClaim !== undefined) effects.sendTo(to, leaveClaim, "alone");
  }

  /**
   * Sends a reply. If a member has this address, the reply is addressed to the member, so that the
   * packet can piggyback any message that the member understands.
   */
  #reply(to: Address, message: Ack | Nack): void {
    const member = this.#table.at(to);
    if (member === undefined) this.#call.effects.sendTo(to, message, "alone");
    else this.#call.effects.send(member.peer, message);
  }
}
