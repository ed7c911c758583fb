/**
 * Refuses gossip nodes of 0.5, and halts a starting node that has met one.
 *
 * Only bytes that no later gossip node sends identify such a node, so delays and losses cannot:
 *
 *     an inquiry without `readsMaps`, or a reply without `time`    ../peer-finder/inquiries.ts
 *     the hello of a link without the letter of `addressed`
 *
 * Datagrams identify nothing, because a hand-composed overlay sends the same probes and requests as
 * 0.5. They are ignored only while a node of 0.5 is known to be running.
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

/** The node has refused a node of 0.5. The event occurs at most once a minute. */
export interface OldNodeRefused extends NodeEvent {
  readonly type: "oldNodeRefused";
  readonly address: Address;
}

/** The node has become ready, and therefore never halts. */
interface ReadyCommand {
  readonly type: "ready";
}

/** Longer than the pauses between the attempts of a node of 0.5 to join. */
const QUIET_MS = MINUTE_MS;
/** Senders of probes that a gossip node remembers as 0.6 or later. Beyond the limit, the oldest is forgotten. */
const MAX_PROBERS = 64;

export class RefusalOf05 implements Tenant<Message, ReadyCommand>, Admission {
  readonly name = "hearsay.refusal";
  readonly wire: TenantWire = { messages: [] };
  readonly deadline: Instant = NEVER;
  /** Only a restart ends a halt, because a silent old node may be paused or partitioned. */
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

  /** Whether a node of 0.5 was met so recently that it may still be running. */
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
    // Every gossip node advertises the first letter, which is the channel of inquiries.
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
   * A request of peer sampling without an addressee proves nothing, because later versions also omit
   * the addressee from a full packet, and their packets may be smaller than this node's. The sender
   * of an unanswered request probes this node, which shows the sender's version.
   */
  #mayOmitAddressee(request: Message, from: Address): boolean {
    const codec = this.#overlay.wire.messages.find(({ type }) => type === request.type);
    const isFull = (codec?.sizeOf(request) ?? 0) > this.#addressedBytes;
    return this.probers.includes(from) || isFull;
  }
}
