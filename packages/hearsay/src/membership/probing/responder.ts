/**
 * The responder: answers the pings of others, and pings a member for those that cannot reach it.
 *
 *     ping            ──▶ ack, to the sender
 *     indirect ping   ──▶ Relay ──▶ ping ──▶ ack or nack, to the node that asked
 *
 * Source addresses can be forged, and so can addresses in messages. To prevent reflection attacks,
 * an answer goes only to the source of the packet, or to a member.
 * @see docs/protocols/swim.md
 * @module
 */
import { addressPort, formatAddress, isNamed } from "../../kernel/index.ts";
import type { Address, PeerId, Peers, ProbeSeq } from "../../kernel/index.ts";
import type { CurrentCall } from "../current-call.ts";
import type { LocalMember } from "../members/local-member.ts";
import type { MemberTable } from "../members/member-table.ts";
import { MAX_OWN_ACK_PAYLOAD_BYTES } from "../wire.ts";
import type { Ack, IndirectPing, Nack, Ping } from "../wire.ts";
import type { PingSender } from "./ping-sender.ts";
import type { Relay, RelayEffects } from "./relay.ts";

export interface ResponderNeeds {
  readonly call: CurrentCall;
  readonly peers: Peers;
  readonly table: MemberTable;
  readonly local: LocalMember;
  readonly relay: Relay;
  readonly pingSender: Pick<PingSender, "pingAt" | "pingByDatagram">;
  /** The ack payload while the application has set none. */
  readonly defaultPayload?: (() => Uint8Array | undefined) | undefined;
}

type ClaimedSource = Pick<Ping, "sourceAddr" | "sourcePort">;

export class Responder implements RelayEffects {
  readonly #call: CurrentCall;
  readonly #peers: Peers;
  readonly #table: MemberTable;
  readonly #local: LocalMember;
  readonly #ownName: string;
  readonly #relay: Relay;
  readonly #pingSender: ResponderNeeds["pingSender"];
  readonly #defaultPayload: ResponderNeeds["defaultPayload"];
  #ackPayload: Uint8Array | undefined;

  constructor(needs: ResponderNeeds) {
    const { call, peers, table, local, relay, pingSender, defaultPayload } = needs;
    this.#defaultPayload = defaultPayload;
    this.#call = call;
    this.#peers = peers;
    this.#table = table;
    this.#local = local;
    this.#ownName = local.member.name;
    this.#relay = relay;
    this.#pingSender = pingSender;
  }

  handlePing(ping: Ping, from: Address, peer: PeerId): void {
    const isMeant = ping.node === "" || ping.node === this.#ownName;
    if (!isMeant) return this.drop("pingOfAnother");
    // Most pings come from a member, and name the very address that they come from.
    const isUsual = this.#table.knows(peer) && this.#namesItself(ping, peer);
    if (isUsual) this.#ack(peer, ping.seq);
    else this.#ackTo(this.#replyAddress(ping, from), ping.seq);
  }

  handleIndirectPing(request: IndirectPing, from: Address): void {
    const { seq, node: targetName, nack: wantsNack } = request;
    const port = request.port === 0 ? addressPort(this.#local.member.address) : request.port;
    const target = formatAddress(request.target, port);
    if (target === undefined) return this.drop("badAddress");
    const replyTo = this.#replyAddress(request, from);
    // A request must not make this node ping a non-member. It answers with a nack.
    if (this.#table.at(target) === undefined) {
      this.drop("relayToStranger");
      if (wantsNack) this.relayNack(replyTo, seq);
      return;
    }
    const probe = { seq, target, targetName, replyTo, wantsNack };
    this.#relay.handleRequest(probe, this.#call.now, this);
  }

  /** What the application has put on the acks to members. */
  get ackPayload(): Uint8Array | undefined {
    return this.#ackPayload;
  }

  setAckPayload(payload: Uint8Array | undefined): void {
    if ((payload?.length ?? 0) > MAX_OWN_ACK_PAYLOAD_BYTES) this.drop("ackPayloadTooLarge");
    else this.#ackPayload = payload?.length === 0 ? undefined : payload;
  }

  relayPing(target: Address, targetName: string, seq: ProbeSeq, isForItself: boolean): void {
    if (isForItself) this.#pingSender.pingByDatagram(target, targetName, seq);
    else this.#pingSender.pingAt(target, targetName, seq);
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

  #namesItself({ sourceAddr, sourcePort }: Ping, peer: PeerId): boolean {
    return isNamed(this.#peers.partsOf(peer), sourceAddr, sourcePort);
  }

  /**
   * The address for an answer: the source of the packet. The address in the message is used only if
   * a member lives there, or any sender could direct packets at any address.
   */
  #replyAddress({ sourceAddr, sourcePort }: ClaimedSource, from: Address): Address {
    if (sourceAddr.length === 0 || sourcePort === 0) return from;
    const claimed = formatAddress(sourceAddr, sourcePort);
    return claimed === undefined || this.#table.at(claimed) === undefined ? from : claimed;
  }

  /**
   * Only members get the payload, which prevents amplification and leaks. After this node has left,
   * the ack also carries its leave: the sender has missed it, and the others no longer gossip it.
   */
  #ack(member: PeerId, seq: ProbeSeq): void {
    const ack: Ack = { type: "ack", seq, payload: this.#ackPayload ?? this.#defaultPayload?.() };
    this.#call.effects.send(member, ack, this.#local.leaveClaim);
  }

  /** Acks to an address, which may be a member's. */
  #ackTo(to: Address, seq: ProbeSeq): void {
    const member = this.#table.at(to);
    if (member !== undefined) return this.#ack(member.peer, seq);
    const { effects } = this.#call;
    const { leaveClaim } = this.#local;
    effects.sendTo(to, { type: "ack", seq, payload: undefined }, "alone");
    if (leaveClaim !== undefined) effects.sendTo(to, leaveClaim, "alone");
  }

  /** To a member if one is at this address, so that the packet can carry all that the member reads. */
  #reply(to: Address, message: Ack | Nack): void {
    const member = this.#table.at(to);
    if (member === undefined) this.#call.effects.sendTo(to, message, "alone");
    else this.#call.effects.send(member.peer, message);
  }
}
