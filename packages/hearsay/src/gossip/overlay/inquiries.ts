/**
 * Asks the node at an address for its identity, which a node without a member list needs to join a
 * seed. A 0.5 node also uses an inquiry to ask whether a range of its publications has arrived.
 *
 *     [origin, epoch, first, last, reads maps] ──▶      on one stream
 *                            ◀── [name, address, overlay, has all, time, maps]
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

/** Names a range of the publications of one process. */
export interface Inquiry {
  readonly type: "inquiry";
  readonly origin: string;
  readonly epoch: number;
  readonly first: number;
  readonly last: number;
  /** False from a node of 0.5, which would refuse a long reply. */
  readonly readsMaps: boolean;
}

export interface InquiryReply extends PeerEntry {
  readonly type: "inquiryReply";
  readonly overlay: string;
  readonly hasAll: boolean;
  /** The stamp of the cluster clock. 0 from a node of 0.5. */
  readonly time: number;
  /** The maps that a joining node must wait for. */
  readonly maps: readonly string[];
}

export interface InquireCommand {
  readonly type: "inquire";
  /** A positive number that the event `inquired` repeats. */
  readonly id: number;
  readonly to: Address;
  readonly range?: Omit<Inquiry, "type" | "readsMaps"> | undefined;
}

export interface Inquired {
  readonly type: "inquired";
  readonly id: number;
  readonly result: InquiryReply | StreamFailure | "memberNode";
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

const NO_RANGE = { origin: "", epoch: 0, first: 0, last: 0 };

type Answer = (inquiry: Inquiry, now: Instant) => InquiryReply;

export class PeerInquiries implements Tenant<Message, InquireCommand> {
  readonly name = "inquiries";
  readonly wire: TenantWire = { channel: CHANNEL, messages: [] };
  readonly deadline: Instant = NEVER;
  readonly #answer: Answer;
  /** The bytes that each exchange has received. Accepted exchanges have negative ids. */
  private readonly received = new Map<ExchangeId, readonly number[]>();

  constructor(answer: Answer) {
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
        const { id, to, range = NO_RANGE } = input.command;
        effects.dial(id as ExchangeId, to);
        return send(
          id as ExchangeId,
          INQUIRY,
          { ...range, type: "inquiry", readsMaps: true },
          effects,
        );
      }
      case "chunk": {
        const { exchange, bytes } = input;
        const before = this.received.get(exchange) ?? [];
        if (
          before.length + bytes.length >
          (exchange > 0 ? MAX_INQUIRY_REPLY_BYTES : MAX_INQUIRY_BYTES)
        )
          return this.#refuse(exchange, effects);
        return void this.received.set(exchange, [...before, ...bytes]);
      }
      case "ended":
        return this.#read(input.exchange, now, effects);
      case "failed":
        return this.#end(input.exchange, input.reason, effects);
      default:
    }
  }

  #read(exchange: ExchangeId, now: Instant, effects: TenantEffects): void {
    const bytes = Uint8Array.from(this.received.get(exchange) ?? []);
    this.received.delete(exchange);
    try {
      if (exchange > 0) this.#end(exchange, decode(REPLY, bytes), effects);
      else send(exchange, REPLY, this.#answer(decode(INQUIRY, bytes), now), effects);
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
