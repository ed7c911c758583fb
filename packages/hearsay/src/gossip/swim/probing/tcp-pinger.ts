/**
 * The TCP ping, which is the last attempt of a probe whose packets get no answer.
 *
 *     dial ──opened──▶ ping ──▶ ack with the same sequence number     result: `answered`
 *       └── refused, reset, wrong sequence number, or error           result: the failure
 *
 * Without the TCP ping, a path that drops UDP or large packets would get a healthy member declared
 * dead. It is also the only way in which a `streamsOnly` node pings memberlist nodes and
 * non-members. A ping ends with its round, or when its stream times out.
 * @see docs/wire/memberlist.md, ping over TCP; docs/protocols/lifeguard.md, TCP ping
 * @module
 */
import { StreamReader, TYPE_BYTE } from "../../../core/codec/index.ts";
import type { Reader } from "../../../core/codec/index.ts";
import { assertNever, DecodeError, encode, LazyMap } from "../../../core/kernel/index.ts";
import type {
  Address,
  ExchangeId,
  ExchangeInput,
  ProbeSeq,
  StreamFailure,
  TenantEffects,
} from "../../../core/kernel/index.ts";
import { ACK, MAX_STREAM_STRUCT_BYTES, PING } from "../wire.ts";
import type { Ack, Ping } from "../wire.ts";

/** The result of a TCP ping. */
export type TcpPingResult =
  | "notTried"
  /** No response arrived before the timeout. */
  | "silent"
  | "answered"
  /** The connection closed without an ack, which means that another node has this address. */
  | "closed"
  | StreamFailure;

export type TcpPingerEffects = Pick<TenantEffects, "dial" | "write" | "finish" | "abort" | "drop">;

/** A ping that has ended. */
export interface TcpPinged {
  readonly seq: ProbeSeq;
  readonly result: TcpPingResult;
}

/**
 * The exchange ids of TCP pings start at 2^40. The ids of state exchanges start at 1, and never
 * reach that value.
 */
const FIRST_EXCHANGE = 0x100_0000_0000;

interface Attempt {
  readonly exchange: ExchangeId;
  readonly ping: Ping;
  readonly stream: StreamReader;
  hasType: boolean;
  isOpen: boolean;
}

/**
 * The maximum number of concurrent pings over TCP, each of which takes a socket. Further pings are
 * not sent (`tooManyTcpPings`).
 */
const MAX_ATTEMPTS = 64;

export class TcpPinger {
  private dialed = FIRST_EXCHANGE;
  private readonly attempts = new LazyMap<ExchangeId, Attempt>();

  /** Whether this exchange is a TCP ping. */
  owns(exchange: ExchangeId): boolean {
    return exchange > FIRST_EXCHANGE;
  }

  ping(to: Address, ping: Ping, effects: TcpPingerEffects): void {
    this.end(ping.seq, effects);
    if (this.attempts.size >= MAX_ATTEMPTS) return effects.drop("tooManyTcpPings");
    const exchange = ++this.dialed as ExchangeId;
    const stream = new StreamReader(MAX_STREAM_STRUCT_BYTES);
    this.attempts.set(exchange, { exchange, ping, stream, hasType: false, isOpen: false });
    effects.dial(exchange, to);
  }

  /** Whether this ping is dialing or waiting for its ack. */
  isPending(seq: ProbeSeq): boolean {
    return [...this.attempts.values()].some(({ ping }) => ping.seq === seq);
  }

  /** The sequence number of the ping on this stream, if the ping has not ended. */
  seqOf(exchange: ExchangeId): ProbeSeq | undefined {
    return this.attempts.get(exchange)?.ping.seq;
  }

  /** Whether this ping has connected. */
  isOpen(seq: ProbeSeq): boolean {
    return [...this.attempts.values()].some(({ ping, isOpen }) => ping.seq === seq && isOpen);
  }

  /**
   * Ends a ping whose answer is no longer needed. An open stream is closed and not reset, because a
   * reset would make the other side report an error.
   */
  end(seq: ProbeSeq, effects: Pick<TenantEffects, "abort" | "finish">): void {
    for (const [exchange, { ping, isOpen }] of this.attempts) {
      if (ping.seq !== seq) continue;
      this.attempts.delete(exchange);
      if (isOpen) effects.finish(exchange);
      else effects.abort(exchange);
    }
  }

  /** Returns the ping that this input has ended, if any. */
  handleExchange(input: ExchangeInput, effects: TcpPingerEffects): TcpPinged | undefined {
    const attempt = this.attempts.get(input.exchange);
    if (attempt === undefined) return undefined;
    switch (input.type) {
      case "opened":
        attempt.isOpen = true;
        effects.write(attempt.exchange, encode(PING, attempt.ping));
        return undefined;
      case "chunk":
        return this.#read(attempt, input.bytes, effects);
      case "ended":
        effects.abort(attempt.exchange);
        return this.#settle(attempt, "closed");
      case "failed":
        return this.#settle(attempt, input.reason);
      case "writable":
      case "accepted":
        return undefined;
      default:
        return assertNever(input);
    }
  }

  #read(attempt: Attempt, bytes: Uint8Array, effects: TcpPingerEffects): TcpPinged | undefined {
    const { exchange, ping } = attempt;
    let ack: Ack | undefined;
    try {
      ack = readAck(attempt, bytes);
      if (ack === undefined) return undefined;
      if (ack.seq !== ping.seq)
        throw new DecodeError("malformed", "the ack belongs to another ping");
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      effects.drop(error.reason);
      effects.abort(exchange);
      return this.#settle(attempt, "malformed");
    }
    effects.finish(exchange);
    return this.#settle(attempt, "answered");
  }

  #settle({ exchange, ping }: Attempt, result: TcpPingResult): TcpPinged {
    this.attempts.delete(exchange);
    return { seq: ping.seq, result };
  }
}

/** Consumes the bytes, and returns the ack once it is complete. */
function readAck(attempt: Attempt, bytes: Uint8Array): Ack | undefined {
  const { stream } = attempt;
  stream.push(bytes);
  if (!attempt.hasType) {
    const [type] = stream.takeUpTo(1);
    if (type === undefined) return undefined;
    if (type !== TYPE_BYTE.ack)
      throw new DecodeError("misplacedType", `expected an ack, got message type ${type}`);
    attempt.hasType = true;
  }
  return stream.tryRead(readAckFields, MAX_STREAM_STRUCT_BYTES);
}

const readAckFields = (reader: Reader): Ack => ACK.read(reader);
