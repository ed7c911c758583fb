/**
 * Sends all packets, and holds the gossip queues that fill them.
 * @module
 */
import { TYPE_BYTE } from "../codec/index.ts";
import { channelBit, includesChannels, NO_CHANNELS, NO_PEER } from "../kernel/index.ts";
import type { Address, Audience, ChannelSet, Message, NodeSignal } from "../kernel/index.ts";
import type { PeerId, Peers, QueueLimits, Tenant } from "../kernel/index.ts";
import type { NodeCall } from "./node-call.ts";
import { Packer } from "./packer.ts";
import type { PackerQueue } from "./packer.ts";
import { Outgoing, Packet } from "./packet.ts";
import type { QueueStats, TrafficMeter } from "./stats.ts";
import type { TcpFallback } from "./tcp-fallback.ts";
import { TransmitQueue } from "./transmit-queue.ts";
import type { WireRegistry } from "./wire-registry.ts";

export interface OutboxConfig {
  /** The maximum size of a datagram in bytes, without its envelope. */
  readonly packetBytes: number;
  readonly queue: QueueLimits;
  readonly meter?: TrafficMeter | undefined;
}

const NO_QUEUE = { length: 0, bytes: 0, dropped: 0 };

export class Outbox {
  readonly #tenants: readonly Tenant[];
  readonly #registry: WireRegistry;
  readonly #peers: Peers;
  readonly #fallback: TcpFallback;
  readonly #call: NodeCall;
  readonly #limits: QueueLimits;
  readonly #meter: TrafficMeter | undefined;
  /**
   * The gossip queues, indexed by tenant like the arrays below. A queue is created when its tenant
   * first offers gossip.
   */
  private readonly queues: (TransmitQueue | undefined)[];
  readonly #packerQueues: (PackerQueue | undefined)[];
  /** The channel that a receiver needs for the tenant's gossip. */
  readonly #channels: readonly ChannelSet[];
  /** The set of known members, if a tenant provides one. */
  readonly #audience: Audience | undefined;
  /** Index of the tenant that has `audience`. */
  readonly #audienceTenant: number;
  /** The tenants whose updates are meant only for current members. */
  readonly #forPresent: readonly number[];
  /**
   * For each tenant, the keys of the messages whose final transmission was in the latest packet.
   */
  readonly #spent: (string[] | undefined)[] = [];
  private readonly packer: Packer;
  packetsSent = 0;
  bytesSent = 0;
  /** Whether any queue has gossip. Cached, because every packet checks it. */
  hasUpdates = false;

  constructor(
    config: OutboxConfig,
    tenants: readonly Tenant[],
    registry: WireRegistry,
    peers: Peers,
    fallback: TcpFallback,
    call: NodeCall,
  ) {
    this.#call = call;
    this.#fallback = fallback;
    this.#tenants = tenants;
    this.#registry = registry;
    this.#peers = peers;
    this.#limits = config.queue;
    this.#meter = config.meter;
    this.queues = tenants.map(() => undefined);
    this.#packerQueues = tenants.map(() => undefined);
    this.#audienceTenant = tenants.findIndex(({ audience }) => audience !== undefined);
    this.#audience = tenants[this.#audienceTenant]?.audience;
    this.#forPresent = [...tenants.keys()].filter((i) => {
      return this.#audience !== undefined && tenants[i]?.wire.newsFor === "present";
    });
    this.#channels = tenants.map(({ wire }) => {
      return wire.channel === undefined ? NO_CHANNELS : channelBit(wire.channel);
    });
    this.packer = new Packer(this.#packerQueues, config.packetBytes);
  }

  /**
   * Adds an update to the queue of `tenant`. The update is discarded if it is meant only for
   * current members and no member can read it.
   */
  offer(tenant: number, message: Message, transmits: number, key: string): void {
    if (this.#forPresent.includes(tenant) && !this.#hasReaders(tenant)) {
      if (key !== "") this.#call.deliver(tenant, { type: "spent", key });
      return;
    }
    const type = this.#registry.typeOf(tenant, message);
    (this.queues[tenant] ?? this.#addQueue(tenant)).offer(type, message, transmits, key);
    this.#refreshHasUpdates();
  }

  /**
   * When a peer joins, leaves or advertises its channels, drops the gossip that no peer can read.
   */
  handleSignal(signal: NodeSignal): void {
    const { type, peer } = signal;
    if (type !== "peerUp" && type !== "peerDown" && type !== "channelsLearnt") return;
    if (!this.hasUpdates) return;
    for (const tenant of this.#forPresent) {
      const queue = this.queues[tenant];
      if (queue === undefined) continue;
      if (type === "peerUp") queue.addPeer(peer);
      else if (type === "peerDown") queue.removePeer(peer);
      if (queue.length === 0 || this.#hasReaders(tenant)) continue;
      for (const key of queue.clear()) this.#call.deliver(tenant, { type: "spent", key });
    }
    this.#refreshHasUpdates();
  }

  /**
   * Sends a datagram that contains `message`, then `second` if given, then as many updates as fit.
   * `peer` may be `NO_PEER`.
   */
  send(tenant: number, to: Address, peer: PeerId, message: Message, second?: Message): void {
    this.#fallback.monitor?.onSent(tenant, this.#call.now);
    const first = new Outgoing(this.#registry.typeOf(tenant, message), message);
    if (second === undefined) return this.#transmit(first, to, peer);
    const type = this.#registry.typeOf(tenant, second);
    this.#transmit(first, to, peer, new Outgoing(type, second));
  }

  /**
   * Sends a message to an unverified address without piggybacking gossip. This prevents
   * amplification attacks, and keeps non-members from using up the transmissions of an update.
   */
  sendAlone(tenant: number, to: Address, message: Message): void {
    this.#fallback.monitor?.onSent(tenant, this.#call.now);
    const packet = new Packet(new Outgoing(this.#registry.typeOf(tenant, message), message));
    this.#emit(to, NO_PEER, packet, false, this.#fallback.monitor?.isOverlay(tenant));
  }

  /** Sends a datagram that contains only gossip updates, if there are any for this peer. */
  gossip(peer: PeerId): void {
    this.#transmit(undefined, this.#peers.addressOf(peer), peer);
  }

  eachQueue(visit: (tenant: string, messages: number, bytes: number) => void): void {
    for (const [i, { name }] of this.#tenants.entries()) {
      const { length, bytes } = this.queues[i] ?? NO_QUEUE;
      visit(name, length, bytes);
    }
  }

  /** Returns the length and the drop count of each queue, by tenant name. */
  queueStats(): Record<string, QueueStats> {
    const rows = this.#tenants.map(({ name }, i) => {
      const { length, bytes, dropped } = this.queues[i] ?? NO_QUEUE;
      return [name, { messages: length, bytes, dropped }] as const;
    });
    return Object.fromEntries(rows);
  }

  /** Creates all queues, because `restoreState` can only fill in parts that exist. */
  prepareRestore(): void {
    for (const tenant of this.#tenants.keys()) this.#addQueue(tenant);
  }

  #addQueue(tenant: number): TransmitQueue {
    const { queue: limits = this.#limits, share = "shared" } = (this.#tenants[tenant] as Tenant)
      .wire;
    const queue = new TransmitQueue(limits, this.#registry.codecsOf(tenant));
    this.queues[tenant] = queue;
    this.#packerQueues[tenant] = { queue, share };
    return queue;
  }

  #hasReaders(tenant: number): boolean {
    return this.#audience?.hasReaders(this.#channels[tenant] as ChannelSet) ?? true;
  }

  #transmit(first: Outgoing | undefined, to: Address, peer: PeerId, second?: Outgoing): void {
    // Most packets are a probe or a reply to a probe, and carry no updates.
    const isLone = second === undefined && !this.hasUpdates;
    const packet = isLone ? lonePacket(first) : this.#fill(first, peer, second);
    if (packet === undefined) return;
    const checksum = peer !== NO_PEER && this.#peers.checksums(peer) && !isLoneProbe(packet);
    this.#emit(to, peer, packet, checksum);
    if (!isLone) this.#reportSpent();
  }

  #emit(to: Address, peer: PeerId, packet: Packet, checksum: boolean, isOverlay = false): void {
    this.packetsSent++;
    this.bytesSent += packet.size;
    const bytesOnLinks = this.#fallback.bytesSent;
    this.#fallback.send(to, peer, packet, checksum, isOverlay);
    // A packet that is sent over a link is metered by `Streams`.
    if (this.#fallback.bytesSent === bytesOnLinks) this.#meter?.(to, packet.size);
  }

  #fill(
    first: Outgoing | undefined,
    peer: PeerId,
    second: Outgoing | undefined,
  ): Packet | undefined {
    const channels = peer === NO_PEER ? NO_CHANNELS : this.#peers.channelsOf(peer);
    const receivesGossip = this.#audience?.hears(peer) ?? true;
    // A probe needs no addressee message, because a ping names its target, and a reply goes to a
    // node that has just sent the request.
    const isAddressed = !receivesGossip || second !== undefined || isProbe(first?.wire.prefix[0]);
    const addressee = isAddressed ? undefined : this.#addresseeOf(peer);
    const packet = this.packer.fill(
      peer,
      first ?? addressee,
      (tenant) =>
        receivesGossip &&
        includesChannels(channels, this.#channels[tenant] as ChannelSet) &&
        this.#tenants[tenant]?.guest?.isReadBy?.(peer) !== false,
      (tenant) => (this.#spent[tenant] ??= []),
      first === undefined ? undefined : (second ?? addressee),
    );
    this.#refreshHasUpdates();
    // There were no updates for this peer.
    if (addressee !== undefined && packet?.parts.at(-1) === addressee) return lonePacket(first);
    return packet;
  }

  #addresseeOf(peer: PeerId): Outgoing | undefined {
    const message = this.#audience?.addressee(peer);
    return message && new Outgoing(this.#registry.typeOf(this.#audienceTenant, message), message);
  }

  #refreshHasUpdates(): void {
    this.hasUpdates = this.queues.some((queue) => queue !== undefined && queue.length > 0);
  }

  #reportSpent(): void {
    for (let tenant = 0; tenant < this.#spent.length; tenant++) {
      const keys = this.#spent[tenant];
      if (keys === undefined || keys.length === 0) continue;
      for (const key of keys) this.#call.deliver(tenant, { type: "spent", key });
      keys.length = 0;
    }
  }
}

function lonePacket(first: Outgoing | undefined): Packet | undefined {
  return first === undefined ? undefined : new Packet(first);
}

/**
 * Whether a packet is a single probe message, which makes no claims about members. memberlist also
 * sends such packets without a checksum, because they do no harm if they are corrupted.
 */
function isLoneProbe({ first, more }: Packet): boolean {
  return more.length === 0 && isProbe(first.wire.prefix[0]);
}

/** Whether a message of this type asks or reports whether a node is alive. */
function isProbe(type: number | undefined): boolean {
  switch (type) {
    case TYPE_BYTE.ping:
    case TYPE_BYTE.indirectPing:
    case TYPE_BYTE.ack:
    case TYPE_BYTE.nack:
      return true;
    default:
      return false;
  }
}
