/**
 * Receives reliable messages on memberlist's user streams.
 * @module
 */
import { StreamReader } from "../../core/codec/index.ts";
import { DecodeError, LazyMap } from "../../core/kernel/index.ts";
import type { Address, ExchangeId, TenantEffects } from "../../core/kernel/index.ts";
import type { MessagingConfig } from "./config.ts";
import { DIRECT, USER_MESSAGE_HEADER } from "./wire.ts";
import type { Direct, MessagingMessage } from "./wire.ts";

export type ReliableReceiverConfig = Pick<MessagingConfig, "reliableBytes" | "maxInboundBytes">;

interface Session {
  readonly from: Address;
  readonly reader: StreamReader;
  /** The length of the message, once its header is read. */
  length: number | undefined;
}

export interface Received {
  readonly message: Direct;
  readonly from: Address;
}

/**
 * The maximum size, in bytes, of the header of a reliable message. The current header has at most
 * 18 bytes.
 */
const MAX_HEADER_BYTES = 64;

export class ReliableReceiver {
  readonly #config: ReliableReceiverConfig;
  private readonly sessions = new LazyMap<ExchangeId, Session>();
  private waitingBytes = 0;

  constructor(config: ReliableReceiverConfig) {
    this.#config = config;
  }

  accept(exchange: ExchangeId, from: Address): void {
    const reader = new StreamReader(this.#config.reliableBytes + MAX_HEADER_BYTES);
    this.sessions.set(exchange, { from, reader, length: undefined });
  }

  /** Adds a chunk, and returns the message if it is complete. */
  chunk(
    exchange: ExchangeId,
    bytes: Uint8Array,
    effects: TenantEffects<MessagingMessage>,
  ): Received | undefined {
    const session = this.sessions.get(exchange);
    if (session === undefined) return undefined;
    if (this.waitingBytes + bytes.length > this.#config.maxInboundBytes + MAX_HEADER_BYTES) {
      this.#end(exchange, session);
      effects.drop("receiverFull");
      effects.abort(exchange);
      return undefined;
    }
    const before = session.reader.available;
    try {
      session.reader.push(bytes);
      const message = this.#read(session);
      this.waitingBytes += session.reader.available - before;
      if (message === undefined) return undefined;
      this.#end(exchange, session);
      effects.finish(exchange);
      return { message, from: session.from };
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      this.waitingBytes += session.reader.available - before;
      this.#end(exchange, session);
      effects.drop(error.reason);
      effects.abort(exchange);
      return undefined;
    }
  }

  /** Called when a stream has ended before its message was complete. */
  close(
    input: { readonly type: string; readonly exchange: ExchangeId },
    effects: TenantEffects<MessagingMessage>,
  ): void {
    const session = this.sessions.get(input.exchange);
    if (session === undefined) return;
    this.#end(input.exchange, session);
    effects.drop("unfinishedStream");
    if (input.type === "ended") effects.abort(input.exchange);
  }

  #end(exchange: ExchangeId, session: Session): void {
    this.sessions.delete(exchange);
    this.waitingBytes -= session.reader.available;
  }

  #read(session: Session): Direct | undefined {
    const { reader } = session;
    if (session.length === undefined) {
      const header = reader.tryRead((cursor) => {
        cursor.uint8();
        return USER_MESSAGE_HEADER.read(cursor);
      }, MAX_HEADER_BYTES);
      if (header === undefined) return undefined;
      if (header.bytes > this.#config.reliableBytes) {
        throw new DecodeError("tooLarge", `the user message is too large: ${header.bytes} bytes`);
      }
      session.length = header.bytes;
    }
    const body = reader.take(session.length);
    return body === undefined ? undefined : readDirect(body);
  }
}

function readDirect(body: Uint8Array): Direct {
  const [, letter, kind] = DIRECT.prefix;
  if (body.length < 2) throw new DecodeError("truncated", "a user message without a header");
  if (body[0] !== letter || body[1] !== kind) {
    throw new DecodeError("unclaimed", "a user message that no protocol of this node reads");
  }
  return DIRECT.decode(body, 2, body.length);
}
