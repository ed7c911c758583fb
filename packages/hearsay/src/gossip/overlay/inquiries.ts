/**
 * Asks the node at an address for its identity, which a node without a member list needs to join a
 * seed. Both messages show whether their sender runs 0.5, and such a node is refused.
 *
 *     [origin, epoch, first, last, reads maps] ──▶      on one stream
 *                            ◀── [name, address, overlay, has all, time, maps]
 *
 * The first four fields and `has all` are unused. They keep the positions that nodes of 0.6 expect.
 * @module
 */
import { address, bool, channelMessage, int, list, text, uint32 } from "../../core/codec/index.ts";
import { DecodeError, MAX_NAME_BYTES, NEVER, registeredChannel } from "../../core/kernel/index.ts";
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
} from "../../core/kernel/index.ts";
import type { PeerEntry } from "./peer-entry.ts";
import type { RefusalOf05 } from "./refusal-of-0.5.ts";

interface Inquiry {
  readonly type: "inquiry";
  readonly origin: string;
  readonly epoch: number;
  readonly first: number;
  readonly last: number;
  /** False only from a node of 0.5. */
  readonly readsMaps: boolean;
}

export interface InquiryReply extends PeerEntry {
  readonly type: "inquiryReply";
  readonly overlay: string;
  readonly hasAll: boolean;
  /** The stamp of the cluster clock. 0 only from a node of 0.5. */
  readonly time: number;
  /** The maps that a joining node must wait for. */
  readonly maps: readonly string[];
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
  readonly result: InquiryReply | StreamFailure | "memberNode" | "oldNode";
}

// No channel letter is free. This channel has no other messages, and only nodes with a member list
// advertise it.
const CHANNEL = /* @__PURE__ */ registeredChannel("serfMulticast");

const INQUIRY = /* @__PURE__ */ channelMessage<Inquiry>(CHANNEL, 1, "inquiry", {
  origin: text(MAX_NAME_BYTES),
  epoch: uint32(),
  first: uint32(),
  last: uint32(),
  readsMaps: bool(),
});

const REPLY = /* @__PURE__ */ channelMessage<InquiryReply>(CHANNEL, 2, "inquiryReply", {
  name: text(MAX_NAME_BYTES),
  address: address(),
  overlay: text(MAX_NAME_BYTES),
  hasAll: bool(),
  time: int(0),
  maps: list(text(MAX_NAME_BYTES), 1024),
});

/** Bytes of the reply to an inquiry: room for the names of all maps. A longer stream is closed (`badInquiry`). */
const MAX_INQUIRY_REPLY_BYTES = 68 << 10;
/** Bytes of an inquiry between gossip nodes. A longer stream is closed (`badInquiry`). */
const MAX_INQUIRY_BYTES = 1024;

const QUESTION: Inquiry = {
  type: "inquiry",
  origin: "",
  epoch: 0,
  first: 0,
  last: 0,
  readsMaps: true,
};

type Answer = (now: Instant) => Omit<InquiryReply, "type" | "hasAll">;

interface Exchange {
  readonly remote: Address;
  received: readonly number[];
}

export class PeerInquiries implements Tenant<Message, InquireCommand> {
  readonly name = "inquiries";
  readonly wire: TenantWire = { channel: CHANNEL, messages: [] };
  readonly deadline: Instant = NEVER;
  readonly #answer: Answer;
  readonly #refusal: RefusalOf05;
  /** Accepted exchanges have negative ids. */
  private readonly exchanges = new Map<ExchangeId, Exchange>();

  constructor(refusal: RefusalOf05, answer: Answer) {
    this.#refusal = refusal;
    this.#answer = answer;
  }

  handle(
    input: TenantInput<Message, InquireCommand>,
    now: Instant,
    _rng: Rng,
    effects: TenantEffects,
  ): void {
    switch (input.type) {
      case "command": {
        const id = input.command.id as ExchangeId;
        this.exchanges.set(id, { remote: input.command.to, received: [] });
        effects.dial(id, input.command.to);
        return send(id, INQUIRY, QUESTION, effects);
      }
      case "accepted":
        return void this.exchanges.set(input.exchange, { remote: input.from, received: [] });
      case "chunk": {
        const { exchange: id, bytes } = input;
        const exchange = this.exchanges.get(id);
        if (exchange === undefined) return;
        const limit = id > 0 ? MAX_INQUIRY_REPLY_BYTES : MAX_INQUIRY_BYTES;
        if (exchange.received.length + bytes.length > limit) return this.#refuse(id, effects);
        exchange.received = [...exchange.received, ...bytes];
        return;
      }
      case "ended":
        return this.#read(input.exchange, now, effects);
      case "failed":
        return this.#end(input.exchange, input.reason, effects);
      default:
    }
  }

  #read(id: ExchangeId, now: Instant, effects: TenantEffects): void {
    const exchange = this.exchanges.get(id);
    if (exchange === undefined) return;
    this.exchanges.delete(id);
    const bytes = Uint8Array.from(exchange.received);
    try {
      if (id > 0) {
        const reply = decode(REPLY, bytes);
        if (reply.time > 0) return this.#end(id, reply, effects);
      } else if (decode(INQUIRY, bytes).readsMaps) {
        const reply: InquiryReply = { type: "inquiryReply", hasAll: false, ...this.#answer(now) };
        return send(id, REPLY, reply, effects);
      } else effects.abort(id);
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      return this.#refuse(id, effects);
    }
    this.#refusal.onOldNode(exchange.remote, { now, host: effects });
    this.#end(id, "oldNode", effects);
  }

  #refuse(exchange: ExchangeId, effects: TenantEffects): void {
    effects.drop("badInquiry");
    effects.abort(exchange);
    this.#end(exchange, "malformed", effects);
  }

  #end(id: ExchangeId, result: Inquired["result"], effects: TenantEffects): void {
    this.exchanges.delete(id);
    if (id > 0) effects.notify({ type: "inquired", id, result } satisfies Inquired);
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
