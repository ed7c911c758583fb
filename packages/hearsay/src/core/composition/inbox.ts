/**
 * The inbox decodes received packets and delivers each message to the tenant that handles it.
 *
 *     datagram ─▶ layers ─┐
 *     link ─▶ packet ─────┴─▶ WireRegistry ─▶ decode ─▶ tenant
 *          ├▶ one message ───▶
 *          └▶ Sessions ──────▶
 *
 * A message that cannot be decoded is dropped and counted. The other messages of its packet are
 * still delivered.
 * @module
 */
import { DEFAULT_LAYER_LIMITS, readLayers } from "../codec/index.ts";
import type { LayerSink } from "../codec/index.ts";
import { DecodeError, NO_PEER } from "../kernel/index.ts";
import type { Address, Message, PeerId, SessionUse, Tenant } from "../kernel/index.ts";
import type { NodeCall } from "./node-call.ts";
import type { Outgoing, Packet } from "./packet.ts";
import type { PeerTable } from "./peer-table.ts";
import { PACKET_FRAME } from "./tcp-fallback.ts";
import type { TcpFallback } from "./tcp-fallback.ts";
import type { Claim, WireRegistry } from "./wire-registry.ts";

/** A message for one of the application's protocols could not be decoded. */
export interface OwnMessageDropped {
  readonly type: "ownMessageDropped";
  readonly tenant: string;
  readonly from: Address;
  /** The message's type, followed by the path of the field if it is known. */
  readonly path: string;
  readonly why: string;
}

export class Inbox {
  packetsReceived = 0;
  bytesReceived = 0;
  messagesReceived = 0;
  readonly #tenants: readonly Tenant[];
  readonly #peers: PeerTable;
  readonly #registry: WireRegistry;
  readonly #fallback: TcpFallback;
  readonly #call: NodeCall;
  /** The sink for decoded layers, which is reused for every datagram. */
  readonly #layers: LayerSink = {
    message: (bytes, start, end) => this.#readMessage(bytes, start, end),
    drop: (reason) => this.#call.drop(reason),
  };
  /** The source of the current datagram. */
  #from = "" as Address;
  /** Whether the current packet was meant for another node that previously had this address. */
  #isForAnother = false;
  /** The sender of the current packet if it came on a link, else `NO_PEER`. */
  #linkSender: PeerId = NO_PEER;

  constructor(
    tenants: readonly Tenant[],
    peers: PeerTable,
    registry: WireRegistry,
    fallback: TcpFallback,
    call: NodeCall,
  ) {
    this.#tenants = tenants;
    this.#peers = peers;
    this.#registry = registry;
    this.#fallback = fallback;
    this.#call = call;
  }

  datagram(from: Address, bytes: Uint8Array): void {
    this.packetsReceived++;
    this.bytesReceived += bytes.length;
    if (this.#linkSender === NO_PEER) this.#fallback.monitor?.onDatagram();
    this.#from = from;
    this.#isForAnother = false;
    readLayers(bytes, DEFAULT_LAYER_LIMITS, this.#layers);
  }

  /** Handles an unencoded packet from the simulator. */
  packet(from: Address, packet: Packet): void {
    this.packetsReceived++;
    this.bytesReceived += packet.size;
    this.#fallback.monitor?.onDatagram();
    this.#isForAnother = false;
    this.#takePart(packet.first, from);
    for (const part of packet.more) this.#takePart(part, from);
  }

  /**
   * Handles a frame that a peer has sent on a link, which contains a packet or a single message.
   * @throws DecodeError if the message cannot be decoded
   */
  frame(peer: PeerId, bytes: Uint8Array): void {
    if (bytes[0] !== PACKET_FRAME) return this.#readLinked(peer, bytes);
    this.#linkSender = peer;
    this.#fallback.bytesReceived += bytes.length - 1;
    this.datagram(this.#peers.addressOf(peer), bytes.subarray(1));
    this.#linkSender = NO_PEER;
    this.#fallback.onPacket(peer);
  }

  /**
   * Handles a message of a session. If the message cannot be decoded, it is dropped and the session
   * continues.
   * @returns how the receiving tenant uses sessions
   */
  posted(peer: PeerId, bytes: Uint8Array): SessionUse | undefined {
    this.#call.observer?.received(this.#peers.addressOf(peer), bytes, 0, bytes.length);
    let tenant: number;
    let message: Message;
    try {
      const claim = this.#registry.claim(bytes, 0, bytes.length);
      tenant = claim.tenant;
      message = this.#decode(claim, this.#peers.addressOf(peer), bytes, 0, bytes.length);
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      return void this.#call.drop(error.reason);
    }
    const use = this.#tenants[tenant]?.wire.sessions;
    if (use === undefined) return void this.#call.drop("misplacedType");
    const from = this.#peers.addressOf(peer);
    this.messagesReceived++;
    const carrier = "link";
    this.#call.deliver(tenant, { type: "message", message, from, peer, carrier, isPosted: true });
    return use;
  }

  /** Decodes one message of a datagram, or counts it as dropped. */
  #readMessage(bytes: Uint8Array, start: number, end: number): void {
    this.#call.observer?.received(this.#from, bytes, start, end);
    let tenant: number;
    let message: Message;
    try {
      const claim = this.#registry.claim(bytes, start, end);
      tenant = claim.tenant;
      message = this.#decode(claim, this.#from, bytes, start, end);
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      return this.#call.drop(error.reason);
    }
    this.#deliver(tenant, message, this.#from);
  }

  /**
   * @throws DecodeError, which is also emitted as an event if the protocol is application-defined
   */
  #decode(claim: Claim, from: Address, bytes: Uint8Array, start: number, end: number): Message {
    const { type } = claim;
    try {
      return type.decode(bytes, start + type.prefix.length, end);
    } catch (error) {
      const tenant = this.#tenants[claim.tenant] as Tenant;
      if (error instanceof DecodeError && this.#call.own?.includes(tenant) === true) {
        const event: OwnMessageDropped = {
          type: "ownMessageDropped",
          tenant: tenant.name,
          from,
          path: error.field === undefined ? type.type : `${type.type}.${error.field}`,
          why: error.message,
        };
        this.#call.host.notify(event);
      }
      throw error;
    }
  }

  #takePart({ wire, message }: Outgoing, from: Address): void {
    const claim = this.#registry.find(wire.prefix);
    if (claim === undefined) this.#call.drop("unknownType");
    else this.#deliver(claim.tenant, message, from);
  }

  /**
   * Handles a message that arrived on a link outside a packet. Only tenants that have a channel or
   * watch processes may send such messages.
   */
  #readLinked(peer: PeerId, bytes: Uint8Array): void {
    this.#call.observer?.received(this.#peers.addressOf(peer), bytes, 0, bytes.length);
    const claim = this.#registry.claim(bytes, 0, bytes.length);
    const { tenant, type } = claim;
    const wire = this.#tenants[tenant]?.wire;
    if (wire?.channel === undefined && wire?.watchesProcesses !== true) {
      throw new DecodeError("misplacedType", `${type.type} is not allowed on links`);
    }
    const from = this.#peers.addressOf(peer);
    const message = this.#decode(claim, from, bytes, 0, bytes.length);
    this.messagesReceived++;
    this.#call.deliver(tenant, { type: "message", message, from, peer, carrier: "link" });
  }

  #deliver(tenant: number, message: Message, from: Address): void {
    this.messagesReceived++;
    if (this.#isForAnother) return this.#call.drop("newsOfAnother");
    if (this.#tenants[tenant]?.isForAnother?.(message) === true) this.#isForAnother = true;
    const isOnLink = this.#linkSender !== NO_PEER;
    const peer = isOnLink ? this.#linkSender : this.#peers.at(from);
    this.#fallback.setRequester(peer, isOnLink);
    const carrier = isOnLink ? "link" : "datagram";
    this.#call.deliver(tenant, { type: "message", message, from, peer, carrier });
  }
}
