/**
 * Sends pings by the way that reaches the member, and reports the results.
 *
 *     packets get there        as a datagram, or on a link where datagrams are blocked
 *     they do not              over TCP
 *
 * The callers choose the member and the time; this file knows memberlist's messages.
 * @see reachability.ts, udp-watch.ts; docs/tcp-only.md
 * @module
 */
import type { Address, NodeEvent, NodeSignal, ProbeSeq } from "../../kernel/index.ts";
import type { MembershipConfig } from "../config.ts";
import type { CurrentCall } from "../current-call.ts";
import type { LocalMember } from "../members/local-member.ts";
import { viewOf } from "../members/member.ts";
import type { Member } from "../members/member.ts";
import type { MemberTable } from "../members/member-table.ts";
import { MAX_ACK_PAYLOAD_BYTES, PING } from "../wire.ts";
import type { Ping, Suspect } from "../wire.ts";
import type { PathTrials, PathTrialsEffects } from "./path-trials.ts";
import type { PingsEffects } from "./pings.ts";
import type { Prober, ProberEffects, ProbeRound } from "./prober.ts";
import type { TcpPinger, TcpPingReports, TcpPingResult } from "./tcp-pinger.ts";
import type { UdpWatch, UdpWatchEffects } from "./udp-watch.ts";
import type { Reachability } from "./reachability.ts";

export interface PingSenderNeeds {
  readonly call: CurrentCall;
  readonly table: MemberTable;
  readonly local: LocalMember;
  readonly reachability: Reachability;
  readonly udpWatch: UdpWatch;
  readonly tcpPinger: TcpPinger;
  readonly prober: Prober;
  readonly pathTrials: PathTrials;
  /** A number that no other probe of this node has. */
  nextSeq(): ProbeSeq;
  /** Passes on a TCP ack that belongs neither to the prober nor to a trial. */
  acked(seq: ProbeSeq): void;
  /** No probe of this round was answered. */
  unreachable(target: Member, round: ProbeRound): void;
}

/**
 * Bytes that a large ping leaves free: the headers of compound and ack, and by default 26 more.
 * Together 40, a margin so that the ping always fits.
 */
const LARGE_PING_MARGIN_BYTES = 14;
const USUAL_LESS_BYTES = 26;
/** The number of pings and acks that nothing waits for. Probe numbers never reach it. */
export const UNUSED_SEQ = 0xffff_ffff as ProbeSeq;

export class PingSender
  implements ProberEffects, PingsEffects, PathTrialsEffects, TcpPingReports, UdpWatchEffects
{
  readonly #buddy: boolean;
  readonly #packetBytes: number;
  readonly #needs: PingSenderNeeds;
  readonly #call: CurrentCall;
  readonly #reachability: Reachability;
  readonly #udpWatch: UdpWatch;
  /** This node's name and address in their wire form. */
  readonly #source: Pick<Ping, "sourceAddr" | "sourcePort" | "sourceNode">;

  /** `packetBytes` is what messages may have in one packet. */
  constructor(
    config: Pick<MembershipConfig, "buddy">,
    packetBytes: number,
    needs: PingSenderNeeds,
  ) {
    this.#buddy = config.buddy;
    this.#packetBytes = packetBytes;
    this.#needs = needs;
    this.#call = needs.call;
    this.#reachability = needs.reachability;
    this.#udpWatch = needs.udpWatch;
    const { node, addr, port } = needs.local.member.aliveClaim;
    this.#source = { sourceAddr: addr, sourcePort: port, sourceNode: node };
  }

  /**
   * Lifeguard's buddy system: a ping to a suspect contains the suspicion, so that it can refute
   * even if gossip has missed it.
   */
  ping(target: Member, seq: ProbeSeq): void {
    if (!this.#reachability.getsPackets(target)) return this.tcpPing(target, seq);
    const ping = this.#pingOf(target.name, seq);
    const isBuddy = target.state === "suspect" && this.#buddy;
    const news = isBuddy ? this.#suspicionOf(target) : undefined;
    this.#call.effects.send(target.peer, ping, news);
    if (this.#udpWatch.isBlocked(target)) this.#tryDatagram(target);
  }

  /**
   * Pings a member to fetch the gossip on its ack. The ping carries none, because that member is
   * busy.
   */
  fetchNews(target: Member): void {
    if (!this.#reachability.getsPackets(target)) return;
    this.#call.effects.sendTo(target.address, this.#pingOf(target.name, UNUSED_SEQ), "alone");
  }

  /** The suspicion goes first: then the ack to the ping can carry the refutation. */
  lastCall(member: Member): void {
    const ping = this.#pingOf(member.name, this.#needs.nextSeq());
    this.#call.effects.send(member.peer, this.#suspicionOf(member), ping);
  }

  /** Pings the node at `address`, which answers only if it has that name. */
  pingAt(address: Address, name: string, seq: ProbeSeq): void {
    const ping = this.#pingOf(name, seq);
    const member = this.#needs.table.at(address);
    if (member !== undefined && this.#udpWatch.isBlocked(member)) {
      return this.#call.effects.send(member.peer, ping);
    }
    const isReached =
      member === undefined
        ? !this.#reachability.streamsOnly
        : this.#reachability.getsPackets(member);
    if (isReached) this.#call.effects.sendTo(address, ping);
    else this.#needs.tcpPinger.ping(address, ping, this.#call.effects);
  }

  /** Like `pingAt`, but always as a datagram. */
  pingByDatagram(address: Address, name: string, seq: ProbeSeq): void {
    this.#call.effects.sendTo(address, this.#pingOf(name, seq));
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
    const ping = this.#pingOf(target.name, seq);
    this.#needs.tcpPinger.ping(target.address, ping, this.#call.effects);
  }

  endTcpPing(seq: ProbeSeq): void {
    this.#needs.tcpPinger.end(seq, this.#call.effects);
  }

  // Path trials.

  tryPing(target: Member, seq: ProbeSeq, large: boolean, lessBytes?: number): void {
    const ping = this.#pingOf(target.name, seq);
    if (!large) return this.#call.effects.sendTo(target.address, ping);
    const marginBytes = LARGE_PING_MARGIN_BYTES + (lessBytes ?? USUAL_LESS_BYTES);
    const spareBytes = this.#packetBytes - PING.sizeOf(ping) - marginBytes;
    const payload = new Uint8Array(Math.max(0, Math.min(spareBytes, MAX_ACK_PAYLOAD_BYTES)));
    if (lessBytes !== undefined) fillWithNoise(payload);
    const filler = { type: "ack", seq: UNUSED_SEQ, payload } as const;
    this.#call.effects.sendTo(target.address, ping, filler);
  }

  endTrialStream(seq: ProbeSeq): boolean {
    const wasOpen = this.#needs.tcpPinger.isOpen(seq);
    this.endTcpPing(seq);
    return wasOpen;
  }

  /** Works only with hearsay nodes, because the request goes on a link. */
  requestPingBack(target: Member): void {
    if (!this.#udpWatch.isBlocked(target)) return;
    this.pingRequest(target, this.#needs.local.member, this.#needs.nextSeq(), false);
  }

  // The results of pings.

  probed(member: Member, rttMs: number, payload: Uint8Array | undefined): void {
    this.notify({ type: "probed", member: viewOf(member), rttMs, payload, at: this.#call.now });
    this.#call.effects.signal({ type: "probed", peer: member.peer, rttMs, payload });
  }

  unreachable(target: Member, round: ProbeRound): void {
    this.#needs.unreachable(target, round);
  }

  reachableByTcp(target: Member): void {
    if (!this.#reachability.areStreamsOnly(target)) {
      return this.#udpWatch.handleTcpOnlyAck(target, this.#call.now, this);
    }
    // UDP is not in use, so it is not blocked: the link that should have brought the ack is stuck.
    this.drop("linkStuck");
    this.signal({ type: "packetsLost", peer: target.peer });
  }

  foundBlocked(target: Member): void {
    if (!this.#udpWatch.isBlocked(target)) this.reachableByTcp(target);
  }

  tcpPinged(seq: ProbeSeq, result: TcpPingResult): void {
    const { prober, pathTrials } = this.#needs;
    if (prober.handleTcpPinged(seq, result, this.#call.now)) return;
    if (pathTrials.handleTcpPinged(seq, result, this)) return;
    if (result === "answered") this.#needs.acked(seq);
  }

  notify<E extends NodeEvent>(event: E): void {
    this.#call.effects.notify(event);
  }

  signal(signal: NodeSignal): void {
    this.#call.effects.signal(signal);
  }

  drop(reason: string): void {
    this.#call.effects.drop(reason);
  }

  /** Tests whether datagrams reach the member again. */
  #tryDatagram(target: Member): void {
    const seq = this.#needs.nextSeq();
    this.#udpWatch.handleTrial(target, seq);
    this.pingByDatagram(target.address, target.name, seq);
  }

  #suspicionOf({ name, incarnation }: Member): Suspect {
    return this.#needs.local.suspicionOf(name, incarnation);
  }

  #pingOf(node: string, seq: ProbeSeq): Ping {
    const { sourceAddr, sourcePort, sourceNode } = this.#source;
    return { type: "ping", seq, node, sourceAddr, sourcePort, sourceNode };
  }
}

/** Zeros would be compressed to a small packet. The generator is the LCG of Numerical Recipes. */
function fillWithNoise(bytes: Uint8Array): void {
  for (let i = 0, state = 1; i < bytes.length; i++) {
    state = Math.imul(state, 1_664_525) + 1_013_904_223;
    bytes[i] = state >>> 24;
  }
}
