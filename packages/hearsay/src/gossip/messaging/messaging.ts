/**
 * User messages, sent from one member to another member or to all members.
 *
 * - A best-effort `send` uses one datagram, which the network may lose.
 * - A reliable `send` uses one stream. Its outcome is known when the receiver has read the whole
 *   message and closed the stream, or when the stream has failed. Success does not mean that the
 *   receiver has handled the message.
 * - A `broadcast` is piggybacked on the node's packets, up to the retransmit limit. Each receiver
 *   delivers it once and forwards it once, to the peers that support user messages. Delivery is
 *   best effort: a node that is partitioned while the broadcast spreads never receives it.
 *
 * This protocol learns of members only through signals, so it works with any membership protocol.
 * @module
 */
import { NO_BYTES, TYPE_BYTE } from "../../core/codec/index.ts";
import {
  checkParts,
  assertNever,
  LivingMembers,
  NEVER,
  restoreState,
} from "../../core/kernel/index.ts";
import {
  retransmitLimit,
  saveState,
  SeenOrigins,
  unknownMemberMessage,
} from "../../core/kernel/index.ts";
import { wiring } from "../../core/kernel/index.ts";
import type {
  Address,
  ErrorCode,
  Instant,
  NodeSignal,
  Peers,
  Rng,
} from "../../core/kernel/index.ts";
import type {
  Saved,
  Tenant,
  TenantEffects,
  TenantInput,
  TenantWire,
} from "../../core/kernel/index.ts";
import { resolveMessagingConfig } from "./config.ts";
import type { MessagingConfig } from "./config.ts";
import type { MessageEvent, MessagingCommand, SendOutcome } from "./events.ts";
import { ReliableReceiver } from "./reliable-receiver.ts";
import { ReliableSender } from "./reliable-sender.ts";
import { BROADCAST, DIRECT, MESSAGING_CHANNEL, MESSAGING_MESSAGES } from "./wire.ts";
import type { Broadcast, Direct, MessagingMessage } from "./wire.ts";

/** Options of `Messaging`. */
export interface MessagingOptions {
  /** The name of this node. */
  readonly name: string;
  /**
   * The boot time in seconds since 1970. It distinguishes this process's broadcasts from those sent
   * before a restart.
   */
  readonly epoch: number;
  /** The peer table that all protocols of a node share. */
  readonly peers: Peers;
  /** Options that differ from the defaults. */
  readonly config?: Partial<MessagingConfig>;
  /** The live members, if several protocols of a node share them. @internal */
  readonly members?: LivingMembers;
}

/** Broadcasts are queued without a key, so that they do not replace each other. */
const UNIQUE = "";

export class Messaging implements Tenant<MessagingMessage, MessagingCommand> {
  readonly name = "messaging";
  readonly wire: TenantWire<MessagingMessage>;
  /** This protocol has no timers, because the node enforces the timeouts of streams. */
  readonly deadline: Instant = NEVER;
  readonly #name: string;
  /** Distinguishes the broadcasts of this process from those of an earlier process. */
  private epoch: number;
  readonly #peers: Peers;
  readonly #config: MessagingConfig;
  private readonly members: LivingMembers;
  private readonly seen: SeenOrigins;
  private readonly sender: ReliableSender;
  private readonly receiver: ReliableReceiver;
  private broadcasts = 0;

  constructor(options: MessagingOptions) {
    checkParts(options, { config: true, members: true });
    this.#name = options.name;
    this.epoch = options.epoch;
    this.#peers = options.peers;
    this.members = options.members ?? new LivingMembers(options.peers);
    this.#config = resolveMessagingConfig(options.config);
    this.wire = wiring({
      channel: MESSAGING_CHANNEL,
      messages: MESSAGING_MESSAGES,
      streams: [TYPE_BYTE.user],
      queue: this.#config.broadcastQueue,
      newsFor: "present",
    });
    this.seen = new SeenOrigins(this.#config.maxOrigins);
    this.sender = new ReliableSender(this.#config);
    this.receiver = new ReliableReceiver(this.#config);
  }

  /** The maximum payload size of a broadcast, in bytes. */
  get maxBroadcastBytes(): number {
    const empty = BROADCAST.sizeOf(this.#broadcastOf(0xffffffff, undefined));
    return this.#config.datagramBytes - empty - RAW_HEADER_BYTES;
  }

  /** Whether `send` knows a member of this name. @internal */
  hasMember(name: string): boolean {
    return this.members.get(name) !== undefined;
  }

  /** Returns the maximum payload size of a `send`, in bytes. */
  maxSendBytes(reliable: boolean): number {
    const empty = DIRECT.sizeOf({ type: "direct", from: this.#name, payload: undefined });
    const limit = reliable ? this.#config.reliableBytes : this.#config.datagramBytes;
    return limit - empty - RAW_HEADER_BYTES;
  }

  handle(
    input: TenantInput<MessagingMessage, MessagingCommand>,
    now: Instant,
    _rng: Rng,
    effects: TenantEffects<MessagingMessage>,
  ): void {
    switch (input.type) {
      case "message":
        if (input.message.type === "broadcast") {
          this.#onBroadcast(input.message, input.from, now, effects);
        } else notify(input.message, input.from, "datagram", now, effects);
        return;
      case "signal":
        return this.#onSignal(input.signal);
      case "command":
        return this.#onCommand(input.command, effects);
      case "accepted":
        return this.receiver.accept(input.exchange, input.from);
      case "opened":
      case "ended":
      case "failed":
        this.receiver.close(input, effects);
        return this.sender.handle(input, effects);
      case "chunk": {
        const received = this.receiver.chunk(input.exchange, input.bytes, effects);
        if (received !== undefined) {
          notify(received.message, received.from, "stream", now, effects);
        }
        return;
      }
      case "start":
      case "timeout":
      case "writable":
      case "spent":
      case "news":
      case "linkUp":
      case "linkDown":
      case "linkFree":
        return;
      default:
        assertNever(input);
    }
  }

  save(): Saved {
    return saveState(this);
  }

  restore(saved: Saved): void {
    restoreState(this, saved);
  }

  #onSignal(signal: NodeSignal): void {
    if (signal.type === "outdated" && signal.epoch > this.epoch) {
      this.epoch = signal.epoch;
      this.broadcasts = 0;
    }
    this.members.handle(signal);
  }

  #onCommand(command: MessagingCommand, effects: TenantEffects<MessagingMessage>): void {
    switch (command.type) {
      case "send":
        return this.#send(command, effects);
      case "broadcast": {
        const message = this.#broadcastOf(++this.broadcasts, command.payload);
        return effects.offer(message, this.#transmits(), UNIQUE);
      }
      default:
        assertNever(command);
    }
  }

  #send(
    command: Extract<MessagingCommand, { type: "send" }>,
    effects: TenantEffects<MessagingMessage>,
  ): void {
    const { id, to, payload, reliable } = command;
    const fail = (code: ErrorCode, message: string): void => {
      effects.notify({ type: "sendFailed", id, code, message } satisfies SendOutcome);
    };
    const peer = this.members.get(to);
    if (peer === undefined) return fail("ERR_UNKNOWN_MEMBER", unknownMemberMessage(to));
    if (!this.#peers.understands(peer, MESSAGING_CHANNEL)) {
      return fail("ERR_PEER_INCAPABLE", `${to} does not read hearsay's user messages`);
    }
    const message: Direct = { type: "direct", from: this.#name, payload };
    if (!reliable) {
      effects.send(peer, message);
      return effects.notify({ type: "sent", id } satisfies SendOutcome);
    }
    if (!this.sender.send(id, this.#peers.addressOf(peer), message, effects)) {
      const { maxReliableSends, maxOutboundBytes } = this.#config;
      const limits = `${maxReliableSends} reliable messages or ${maxOutboundBytes} bytes of them`;
      fail("ERR_QUEUE_FULL", `${limits} are already in flight`);
    }
  }

  #onBroadcast(
    message: Broadcast,
    from: Address,
    now: Instant,
    effects: TenantEffects<MessagingMessage>,
  ): void {
    const { origin, epoch, number, payload } = message;
    if (origin === this.#name) return;
    const { givenUp } = this.seen;
    const sighting = this.seen.see(origin, epoch, number, now);
    if (sighting === "repeated") return effects.drop("repeatedBroadcast");
    if (sighting === "tooManyOrigins") return effects.drop(sighting);
    if (this.seen.givenUp > givenUp) effects.drop("originGivenUp");
    effects.offer(message, this.#transmits(), UNIQUE);
    notify({ from: origin, payload }, from, "broadcast", now, effects);
  }

  #broadcastOf(number: number, payload: Uint8Array | undefined): Broadcast {
    return { type: "broadcast", origin: this.#name, epoch: this.epoch, number, payload };
  }

  #transmits(): number {
    return retransmitLimit(this.#config.retransmitMult, this.members.size + 1);
  }
}

/**
 * The difference between msgpack's longest raw header (5 bytes) and the nil (1 byte) that encodes
 * an empty payload.
 */
const RAW_HEADER_BYTES = 4;

function notify(
  message: { readonly from: string; readonly payload: Uint8Array | undefined },
  address: Address,
  carrier: MessageEvent["carrier"],
  at: Instant,
  effects: TenantEffects<MessagingMessage>,
): void {
  const payload = message.payload ?? NO_BYTES;
  effects.notify({
    type: "message",
    from: message.from,
    address,
    payload,
    carrier,
    at,
  } satisfies MessageEvent);
}
