/**
 * Refuses gossip nodes that run version 0.5, and halts a starting node that has met such a node.
 *
 * A 0.5 node is identified only by bytes that no later version sends, so delays and packet loss
 * cannot cause a false match:
 *
 *     an inquiry without `readsMaps`, or a reply without `time`    ../peer-finder/inquiries.ts
 *     the hello of a link without the channel letter of `addressed`
 *
 * Datagrams do not identify the version, because a hand-composed overlay sends the same probes and
 * requests as version 0.5. Such datagrams are ignored only while a 0.5 node is known to be running.
 *
 * A halted node refuses all peers, because new nodes would otherwise form a second cluster.
 * @see docs/protocols/reliable-broadcast.md, Nodes of 0.5
 * @module
 */
import type { Admission, AdmissionContext } from "../../core/composition/index.ts";
import {
  channelBit,
  includesChannels,
  later,
  MINUTE_MS,
  NEVER,
  registeredChannel,
} from "../../core/kernel/index.ts";
import type { Address, ChannelSet, Instant, Message, NodeEvent } from "../../core/kernel/index.ts";
import type {
  RegisteredProtocol,
  Tenant,
  TenantInput,
  TenantWire,
} from "../../core/kernel/index.ts";
import type { ContactMessage } from "./probes.ts";

/** This node has refused a node that runs version 0.5. The event occurs at most once a minute. */
export interface OldNodeRefused extends NodeEvent {
  readonly type: "oldNodeRefused";
  readonly address: Address;
}

/** The node has become ready, and therefore never halts. */
interface ReadyCommand {
  readonly type: "ready";
}

/**
 * A 0.5 node is assumed to be running for this long after it was last seen. The time exceeds the
 * pauses between its attempts to join.
 */
const QUIET_MS = MINUTE_MS;
/**
 * The maximum number of senders of probes that a gossip node remembers as running version 0.6 or
 * later. Beyond the limit, the oldest sender is forgotten.
 */
const MAX_PROBERS = 64;

export class RefusalOf05 implements Tenant<Message, ReadyCommand>, Admission {
  readonly name = "hearsay.refusal";
  readonly wire: TenantWire = { messages: [] };
  readonly deadline: Instant = NEVER;
  /**
   * Whether the node is halted. Only a restart ends a halt, because a 0.5 node that is silent may
   * only be paused or partitioned.
   */
  isHalted = false;
  readonly #overlay: Tenant;
  readonly #addressedBytes: number;
  private isReady = false;
  private quietAt = -Infinity;
  private reportAt = -Infinity;
  private followsAddressee = false;
  private probers: readonly Address[] = [];

  /** @param addressedBytes the size of the largest message whose datagram can name its receiver */
  constructor(overlay: Tenant, addressedBytes: number) {
    this.#overlay = overlay;
    this.#addressedBytes = addressedBytes;
  }

  handle(input: TenantInput<Message, ReadyCommand>): void {
    if (input.type === "command") this.isReady = true;
  }

  /** Whether a 0.5 node was seen so recently that it may still be running. */
  hasOldNode(now: Instant): boolean {
    return now < this.quietAt;
  }

  onOldNode(address: Address, { now, host }: AdmissionContext): void {
    this.isHalted ||= !this.isReady;
    this.quietAt = later(now, QUIET_MS);
    if (now < this.reportAt) return;
    this.reportAt = this.quietAt;
    const event: OldNodeRefused = { type: "oldNodeRefused", address };
    host.notify(event);
  }

  admitsLink(): boolean {
    return !this.isHalted;
  }

  admitsHello(
    hello: { address: Address; channels: ChannelSet },
    context: AdmissionContext,
  ): boolean {
    const has = (protocol: RegisteredProtocol): boolean =>
      includesChannels(hello.channels, channelBit(registeredChannel(protocol)));
    // Every gossip node advertises the letter of `serfMulticast`, because inquiries use that
    // channel.
    const isOld = has("serfMulticast") && !has("addressed");
    if (isOld) this.onOldNode(hello.address, context);
    return !isOld;
  }

  admitsMessage(to: Tenant, message: Message, from: Address, context: AdmissionContext): boolean {
    const isAddressed = this.followsAddressee;
    this.followsAddressee = message.type === "addressee" && to.isForAnother?.(message) === false;
    if (this.isHalted) return false;
    if (to !== this.#overlay || !this.hasOldNode(context.now)) return true;
    const probe = message as ContactMessage;
    if (probe.type === "probe") {
      this.probers = this.probers.filter((address) => address !== from);
      if (probe.target === undefined) return false;
      this.probers = [...this.probers, from].slice(-MAX_PROBERS);
    }
    const mayBeOld = message.type === "sampleRequest" && !isAddressed;
    return !mayBeOld || this.#mayOmitAddressee(message, from);
  }

  /**
   * Whether a later version may have sent this peer sampling request without an addressee. Later
   * versions also omit the addressee from a full packet, and their packets may be smaller than this
   * node's. The sender of an unanswered request probes this node, and the probe reveals the
   * sender's version.
   */
  #mayOmitAddressee(request: Message, from: Address): boolean {
    const codec = this.#overlay.wire.messages.find(({ type }) => type === request.type);
    const isFull = (codec?.sizeOf(request) ?? 0) > this.#addressedBytes;
    return this.probers.includes(from) || isFull;
  }
}
