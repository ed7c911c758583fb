/**
 * Asks the node at an address who it is, and whether it has this node's publications. A node
 * without a member list needs the first answer to join a seed, and the second before it closes.
 *
 *     [origin, epoch, first, last] ──▶      on one exchange
 *                            ◀── [name, address, overlay, has all]
 * @module
 */
import { address, bool, channelMessage, text, uint32 } from "../../../core/codec/index.ts";
import {
  DecodeError,
  MAX_NAME_BYTES,
  NEVER,
  registeredChannel,
} from "../../../core/kernel/index.ts";
import type {
  Address,
  ExchangeId,
  Instant,
  Message,
  MessageType,
  Rng,
  StreamFailure,
  Tenant,
  TenantEffects,
  TenantInput,
  TenantWire,
} from "../../../core/kernel/index.ts";
import { WitnessSearch } from "./confirmation.ts";
import type { ConfirmationOptions, ConfirmCommand } from "./confirmation.ts";
import type { PeerEntry } from "./peer-entry.ts";

/** Names a range of the publications of one process. */
export interface Inquiry {
  readonly type: "inquiry";
  readonly origin: string;
  readonly epoch: number;
  readonly first: number;
  readonly last: number;
}

export interface InquiryReply extends PeerEntry {
  readonly type: "inquiryReply";
  readonly overlay: string;
  readonly hasAll: boolean;
}

export interface InquireCommand {
  readonly type: "inquire";
  /** A positive number that the event `inquired` repeats. */
  readonly id: number;
  readonly to: Address;
}

export interface Inquired {
  readonly type: "inquired";
  readonly id: number;
  readonly result: InquiryReply | StreamFailure;
}

// No letter is free. This one carries no messages elsewhere, and only nodes with a member list advertise it.
const CHANNEL = /* @__PURE__ */ registeredChannel("serfMulticast");

const INQUIRY = /* @__PURE__ */ channelMessage<Inquiry>(CHANNEL, 1, "inquiry", {
  origin: text(MAX_NAME_BYTES),
  epoch: uint32(),
  first: uint32(),
  last: uint32(),
});

const REPLY = /* @__PURE__ */ channelMessage<InquiryReply>(CHANNEL, 2, "inquiryReply", {
  name: text(MAX_NAME_BYTES),
  address: address(),
  overlay: text(MAX_NAME_BYTES),
  hasAll: bool(),
});

/** Bytes of an inquiry between gossip nodes, or of its reply. A longer stream is closed (`badInquiry`). */
const MAX_INQUIRY_BYTES = 1024;

type InquiriesOptions = ConfirmationOptions & Pick<Inquiry, "origin" | "epoch">;

export class PeerInquiries implements Tenant<Message, InquireCommand | ConfirmCommand> {
  readonly name = "inquiries";
  readonly wire: TenantWire = { channel: CHANNEL, messages: [] };
  readonly #options: InquiriesOptions;
  readonly #answer: (inquiry: Inquiry) => InquiryReply;
  /** The bytes that each exchange has received. Accepted exchanges have negative ids. */
  private readonly received = new Map<ExchangeId, readonly number[]>();

  private confirmation: WitnessSearch | undefined;
  /** Confirmations use the odd exchange ids, and `inquire` uses the even ids. */
  private lastOddId = -1;

  constructor(options: InquiriesOptions, answer: (inquiry: Inquiry) => InquiryReply) {
    this.#options = options;
    this.#answer = answer;
  }

  get deadline(): Instant {
    return this.confirmation?.deadline ?? NEVER;
  }

  handle(
    input: TenantInput<Message, InquireCommand | ConfirmCommand>,
    now: Instant,
    rng: Rng,
    effects: TenantEffects,
  ): void {
    switch (input.type) {
      case "command":
        if (input.command.type === "inquire")
          return this.#ask(2 * input.command.id, input.command.to, 0, 0, effects);
        this.confirmation = new WitnessSearch(input.command, this.#options);
        return this.#poll(now, rng, effects);
      case "timeout":
        if (now >= this.deadline) this.#poll(now, rng, effects);
        return;
      case "chunk": {
        const { exchange, bytes } = input;
        const before = this.received.get(exchange) ?? [];
        if (before.length + bytes.length > MAX_INQUIRY_BYTES)
          return this.#refuse(exchange, effects);
        return void this.received.set(exchange, [...before, ...bytes]);
      }
      case "ended":
        return this.#read(input.exchange, effects);
      case "failed":
        return this.#end(input.exchange, input.reason, effects);
      default:
    }
  }

  #poll(now: Instant, rng: Rng, effects: TenantEffects): void {
    const { confirmation } = this;
    if (confirmation === undefined) return;
    const witnesses = confirmation.nextRound(now, rng);
    if (witnesses === undefined) return this.#confirmed(effects);
    for (const to of witnesses) {
      this.lastOddId += 2;
      confirmation.asked.set(this.lastOddId, to);
      this.#ask(this.lastOddId, to, confirmation.first, confirmation.last, effects);
    }
  }

  #confirmed(effects: TenantEffects): void {
    this.confirmation = undefined;
    effects.notify({ type: "publicationsConfirmed" });
  }

  #ask(id: number, to: Address, first: number, last: number, effects: TenantEffects): void {
    const { origin, epoch } = this.#options;
    effects.dial(id as ExchangeId, to);
    send(id as ExchangeId, INQUIRY, { type: "inquiry", origin, epoch, first, last }, effects);
  }

  #read(exchange: ExchangeId, effects: TenantEffects): void {
    const bytes = Uint8Array.from(this.received.get(exchange) ?? []);
    this.received.delete(exchange);
    try {
      if (exchange > 0) this.#end(exchange, decode(REPLY, bytes), effects);
      else send(exchange, REPLY, this.#answer(decode(INQUIRY, bytes)), effects);
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      this.#refuse(exchange, effects);
    }
  }

  #refuse(exchange: ExchangeId, effects: TenantEffects): void {
    effects.drop("badInquiry");
    effects.abort(exchange);
    this.#end(exchange, "malformed", effects);
  }

  #end(id: ExchangeId, result: Inquired["result"], effects: TenantEffects): void {
    this.received.delete(id);
    if (id > 0 && id % 2 === 0)
      effects.notify({ type: "inquired", id: id / 2, result } satisfies Inquired);
    const witness = this.confirmation?.asked.get(id);
    if (witness === undefined) return;
    this.confirmation?.asked.delete(id);
    if (result === "refused") this.confirmation?.exited.add(witness);
    else if (typeof result !== "string" && result.hasAll) this.#confirmed(effects);
  }
}

function send<M extends Message>(
  exchange: ExchangeId,
  type: MessageType<M>,
  message: M,
  effects: TenantEffects,
): void {
  const bytes = new Uint8Array(type.sizeOf(message));
  type.encodeInto(message, bytes, 0);
  effects.write(exchange, bytes);
  effects.finish(exchange);
}

function decode<M extends Message>(type: MessageType<M>, bytes: Uint8Array): M {
  if (type.prefix.some((byte, i) => bytes[i] !== byte)) {
    throw new DecodeError("malformed", `expected ${type.type}`);
  }
  return type.decode(bytes, type.prefix.length, bytes.length);
}
