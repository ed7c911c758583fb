/**
 * Asks the node at an address for its identity, and answers such inquiries.
 * @module
 */
import { DecodeError } from "../../core/kernel/index.ts";
import type {
  Address,
  ExchangeId,
  Instant,
  Message,
  MessageType,
  TenantEffects,
  TenantInput,
} from "../../core/kernel/index.ts";
import type { PeerEntry } from "../overlay/index.ts";
import { notify } from "./context.ts";
import type { FinderContext } from "./context.ts";
import type { KnownPeers } from "./known-peers.ts";
import { DEPARTURES, INQUIRY, REPLY } from "./wire.ts";
import type { Identity, Inquired, InquiryReply, Introduction } from "./wire.ts";

/**
 * The maximum size, in bytes, of the reply to an inquiry, which is enough for the names of all
 * maps. A longer stream is closed (`badInquiry`).
 */
const MAX_INQUIRY_REPLY_BYTES = 68 << 10;
/**
 * The maximum size, in bytes, of an inquiry between gossip nodes. A longer stream is closed
 * (`badInquiry`).
 */
const MAX_INQUIRY_BYTES = 8 << 10;

const QUESTION = {
  type: "inquiry",
  origin: "",
  epoch: 0,
  first: 0,
  last: 0,
  readsMaps: true,
} as const;

interface InquiriesOptions {
  readonly self: PeerEntry;
  readonly processId: number;
  readonly overlay: string;
  readonly known: KnownPeers;
  /**
   * Returns the listed addresses. Departures from these addresses are sent first, because they
   * matter to the most nodes.
   */
  readonly seeds: () => readonly Address[];
  readonly describe: (now: Instant) => Pick<InquiryReply, "time" | "maps" | "phase">;
}

interface Question extends Partial<Introduction> {
  readonly to: Address;
  /** Whether this node will join whichever node answers. */
  readonly isJoin?: boolean;
  /** The maximum number of departures that the inquiry carries. */
  readonly departures?: number;
}

type OnResult = (result: Inquired["result"], context: FinderContext) => void;

interface Exchange {
  readonly remote: Address;
  readonly askedAt?: Instant;
  readonly onResult?: OnResult;
  received: readonly number[];
  isOpen?: boolean;
}

export class PeerInquiries {
  /** The round-trip time of the latest inquiry that was answered. */
  replyMs = 0;
  readonly #options: InquiriesOptions;
  /** The open exchanges. Exchanges that this node has accepted have negative ids. */
  readonly #exchanges = new Map<ExchangeId, Exchange>();
  #lastId = 0;

  constructor(options: InquiriesOptions) {
    this.#options = options;
  }

  ask(
    { to, isJoin = false, departures = 0, receiver = "", peers = [] }: Question,
    { now, effects }: FinderContext,
    onResult: OnResult,
  ): void {
    const { self: sender, overlay } = this.#options;
    const id = ++this.#lastId as ExchangeId;
    this.#exchanges.set(id, { remote: to, askedAt: now, onResult, received: [] });
    effects.dial(id, to);
    const own = { sender, joins: isJoin ? overlay : "", ...this.#identity(departures, now) };
    send(id, INQUIRY, { ...QUESTION, ...own, receiver, peers }, effects);
  }

  /** Whether the address has accepted the connection of an inquiry, and has not answered yet. */
  awaitsReply(to: Address, askedAt: number): boolean {
    return [...this.#exchanges.values()].some(
      (one) => one.isOpen === true && one.remote === to && one.askedAt === askedAt,
    );
  }

  handle(input: TenantInput, context: FinderContext): void {
    if (!("exchange" in input)) return;
    const id = input.exchange;
    if (input.type === "accepted") this.#exchanges.set(id, { remote: input.from, received: [] });
    const exchange = this.#exchanges.get(id);
    if (exchange === undefined) return;
    switch (input.type) {
      case "opened":
        exchange.isOpen = true;
        // An accepted connection counts as a sign of life, because a new process may be too busy to
        // answer.
        return this.#options.known.departures.onSignOfLife(exchange.remote, context.now);
      case "chunk": {
        const limit = id > 0 ? MAX_INQUIRY_REPLY_BYTES : MAX_INQUIRY_BYTES;
        if (exchange.received.length + input.bytes.length > limit) return this.#refuse(id, context);
        exchange.received = [...exchange.received, ...input.bytes];
        return;
      }
      case "ended":
        return this.#read(id, exchange, context);
      case "failed":
        return this.#end(id, input.reason, context);
      default:
    }
  }

  #read(id: ExchangeId, { received, askedAt }: Exchange, context: FinderContext): void {
    const { self, overlay, known, describe } = this.#options;
    const { now, effects } = context;
    const bytes = Uint8Array.from(received);
    const message = id > 0 ? decode(REPLY, bytes) : decode(INQUIRY, bytes);
    if (message === undefined) return this.#refuse(id, context);
    const isReply = message.type === "inquiryReply";
    const sender = isReply ? message : message.sender;
    if (known.departures.add(message.departures, now)) known.version++;
    known.onSignOfLife(sender, now, message.run);
    if (askedAt !== undefined) this.replyMs = now - askedAt;
    if (isReply) return this.#end(id, message, context);
    const peers = message.peers.filter((peer) => !known.isGone(peer));
    if (message.receiver === self.name && peers.length > 0)
      notify(context, { type: "introduced", peers });
    if (message.joins === overlay && sender.name !== self.name && sender.address !== self.address)
      known.onAsked(sender, now);
    this.#exchanges.delete(id);
    const identity = this.#identity(DEPARTURES.few, now);
    send(
      id,
      REPLY,
      { type: "inquiryReply", hasAll: false, ...self, overlay, ...describe(now), ...identity },
      effects,
    );
  }

  #identity(count: number, now: Instant): Identity {
    const { processId, known, seeds } = this.#options;
    return {
      run: processId,
      departures: count === 0 ? [] : known.departures.latest(count, seeds, now, processId),
    };
  }

  #refuse(id: ExchangeId, context: FinderContext): void {
    context.effects.drop("badInquiry");
    context.effects.abort(id);
    this.#end(id, "malformed", context);
  }

  #end(id: ExchangeId, result: Inquired["result"], context: FinderContext): void {
    const exchange = this.#exchanges.get(id);
    this.#exchanges.delete(id);
    exchange?.onResult?.(result, context);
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

function decode<M extends Message>(type: MessageType<M>, bytes: Uint8Array): M | undefined {
  if (type.prefix.some((byte, i) => bytes[i] !== byte)) return undefined;
  try {
    return type.decode(bytes, type.prefix.length, bytes.length);
  } catch (error) {
    if (error instanceof DecodeError) return undefined;
    throw error;
  }
}
