/**
 * Sends messages within the budget of a round: in a datagram if they fit, otherwise on a connection.
 *
 *     messages of several stores ──▶ │ a b c │ d e │ ──▶ packets          f, which is larger ──▶ a stream of its own
 *
 * A comparison on a stream stays there. The two sides send messages in turn:
 *
 *     dialed     ── dial, message ──▶   ◀── answer ──   ── message ──▶   ◀── end     end ──▶
 *     accepted                                                           has no answer
 *
 * A node opens no second stream for the same store and peer while the first is in use, because both
 * would carry the same data and delay each other.
 *
 * Only a session can route around a broken link, so comparisons use the session while it is relayed.
 * @module
 */
import { NO_BYTES, StreamReader } from "../../../core/codec/index.ts";
import type { Reader } from "../../../core/codec/index.ts";
import { DecodeError, LazyMap } from "../../../core/kernel/index.ts";
import type {
  Address,
  ExchangeId,
  ExchangeInput,
  PeerId,
  Peers,
} from "../../../core/kernel/index.ts";
import type { AntiEntropyConfig } from "./config.ts";
import type { InputContext } from "./input-context.ts";
import type { AntiEntropyMessage, Talk, TalkPart } from "./messages.ts";
import {
  ENVELOPE_BYTES,
  MAX_TALKS,
  readFrame,
  sizeOfMessage,
  storeOfFrame,
  streamFrame,
  TALK_PART,
} from "./wire.ts";

type Effects = InputContext["effects"];

/** Handles a message from a stream, and returns its answer, if any. */
type Answer = (message: AntiEntropyMessage) => AntiEntropyMessage | undefined;

/** A stream on which a store is compared. */
interface StreamedComparison {
  readonly store: string;
  /** Whether this node has answered in it, and can answer again. */
  readonly continues: boolean;
}

interface Stream {
  readonly reader: StreamReader;
  isFinished: boolean;
  /** The store that is compared, once the first bytes have arrived. */
  store: string | undefined;
  /** The address that this node dialed. */
  readonly to: Address | undefined;
  /** Messages that were read. */
  messages: number;
}

/** Comparisons have their own flow in a session, so that large messages do not delay changes. */
const COMPARISON_FLOW = 2;
/** Bytes of a frame around its message. */
const FRAME_BYTES = 4;
/**
 * Bytes of a stream that are received at once, in addition to two messages. With more, the stream
 * is closed (`tooLarge`). The limit is 16 times what Node.js reads at once.
 */
const MAX_CHUNK_BYTES = 1 << 20;

export class ThrottledSender {
  readonly #config: AntiEntropyConfig;
  readonly #peers: Peers;
  readonly #maxFrame: number;
  readonly #readFrame: (reader: Reader) => AntiEntropyMessage;
  /** What this round has used of its budget. */
  private answers = 0;
  private bytes = 0;
  private readonly streams = new LazyMap<ExchangeId, Stream>();
  private readonly open = { dialed: 0, accepted: 0 };
  private lastDialed = 0;

  constructor(config: AntiEntropyConfig, peers: Peers) {
    this.#config = config;
    this.#peers = peers;
    this.#maxFrame = config.maxWordsBytes + FRAME_BYTES;
    this.#readFrame = (reader) => readFrame(reader, config.maxWordsBytes);
  }

  /** A new round has a new budget. Streams that have waited for it continue. */
  renew(effects: Effects, answer: Answer): void {
    this.answers = this.bytes = 0;
    for (const id of Array.from(this.streams.keys())) this.#read(id, NO_BYTES, effects, answer);
  }

  /** Whether one more answer may be computed in this round. */
  mayAnswer(effects: Effects): boolean {
    const isAllowed = this.answers < this.#config.maxAnswers;
    if (isAllowed) this.answers++;
    else effects.drop("tooManyAnswers");
    return isAllowed;
  }

  /** Sends the messages of several stores in as few packets as possible, or in the session. */
  sendParts(parts: readonly TalkPart[], peer: PeerId, isPosted: boolean, effects: Effects): void {
    const room = this.#config.packetBytes - ENVELOPE_BYTES;
    let packet: TalkPart[] = [];
    let left = room;
    const flush = (): void => {
      if (packet.length > 0) this.send({ type: "talk", parts: packet }, peer, effects);
      packet = [];
      left = room;
    };
    for (const part of parts) {
      const size = TALK_PART.sizeOf(part);
      if (isPosted) this.post({ type: "talk", parts: [part] }, peer, effects, COMPARISON_FLOW);
      else if (size > room) this.send({ type: "talk", parts: [part] }, peer, effects);
      else {
        if (size > left || packet.length >= MAX_TALKS) flush();
        packet.push(part);
        left -= size;
      }
    }
    flush();
  }

  /** Sends a datagram, or opens a stream for a large comparison. Returns whether it was sent. */
  send(message: AntiEntropyMessage, peer: PeerId, effects: Effects): boolean {
    const isComparison = message.type === "talk" || message.type === "summary";
    if (isComparison && effects.isRelayed?.(peer) === true) {
      return this.post(message, peer, effects, COMPARISON_FLOW);
    }
    const size = sizeOfMessage(message);
    if (!this.#spend(size, effects)) return false;
    if (message.type === "talk" && size > this.#config.packetBytes) {
      return this.#dial(peer, message, effects);
    }
    effects.send(peer, message);
    return true;
  }

  /** Sends a message in the session with the peer. Returns whether it was sent. */
  post(message: AntiEntropyMessage, peer: PeerId, effects: Effects, flow?: number): boolean {
    if (!this.#spend(sizeOfMessage(message), effects)) return false;
    effects.post(peer, message, flow);
    return true;
  }

  /** If the round has no room for an answer, a stream waits for the next round. */
  onStream(input: ExchangeInput, effects: Effects, answer: Answer): void {
    const { exchange } = input;
    switch (input.type) {
      case "accepted":
        if (this.open.accepted < this.#config.maxStreams) return this.#remember(exchange);
        effects.drop("tooManyTalks");
        return effects.abort(exchange);
      case "chunk":
        return this.#read(exchange, input.bytes, effects, answer);
      case "ended":
        this.#read(exchange, NO_BYTES, effects, answer, true);
        this.#finish(exchange, effects);
        return this.#forget(exchange);
      case "failed":
        return this.#forget(exchange);
      default:
        return;
    }
  }

  /** Whether this node has dialed a stream for the store to the peer, which is still in use. */
  isComparing(store: string, peer: PeerId): boolean {
    const to = this.#peers.addressOf(peer);
    for (const stream of this.streams.values()) {
      if (stream.store === store && stream.to === to && !stream.isFinished) return true;
    }
    return false;
  }

  /** The comparison on this stream, once its store is known. */
  comparisonOn(id: ExchangeId): StreamedComparison | undefined {
    const stream = this.streams.get(id);
    if (stream?.store === undefined) return undefined;
    return { store: stream.store, continues: stream.messages > 0 && !stream.isFinished };
  }

  /** Whether there is a stream for the store on which this node can still answer. */
  hasStream(store: string): boolean {
    for (const one of this.streams.values())
      if (one.store === store && !one.isFinished) return true;
    return false;
  }

  /** Takes the bytes of a message from the budget. Returns false if it may not be sent now. */
  #spend(size: number, effects: Effects): boolean {
    const isTooLarge = size > this.#config.maxWordsBytes;
    const isAllowed = !isTooLarge && this.bytes + size <= this.#config.maxRoundBytes;
    if (isAllowed) this.bytes += size;
    else effects.drop(isTooLarge ? "tooLarge" : "overBudget");
    return isAllowed;
  }

  /** Whether the budget allows an answer of the greatest size. It always allows the first. */
  #hasRoom(): boolean {
    const { maxAnswers, maxRoundBytes, maxWordsBytes } = this.#config;
    if (this.answers >= maxAnswers) return false;
    return this.bytes === 0 || this.bytes + maxWordsBytes <= maxRoundBytes;
  }

  #dial(peer: PeerId, message: Talk, effects: Effects): boolean {
    const store = message.parts[0]?.store;
    const isUnderWay = store !== undefined && this.isComparing(store, peer);
    if (isUnderWay || this.open.dialed >= this.#config.maxStreams) {
      effects.drop(isUnderWay ? "talkUnderWay" : "tooManyTalks");
      return false;
    }
    const id = ++this.lastDialed as ExchangeId;
    const to = this.#peers.addressOf(peer);
    this.#remember(id, store, to);
    effects.dial(id, to);
    effects.write(id, streamFrame(message));
    return true;
  }

  /** With `hasEnded`, the remaining messages cannot wait for the next round. */
  #read(
    id: ExchangeId,
    bytes: Uint8Array,
    effects: Effects,
    answer: Answer,
    hasEnded = false,
  ): void {
    const stream = this.streams.get(id);
    if (stream === undefined) return;
    try {
      stream.reader.push(bytes);
      stream.store ??= stream.reader.peek(storeOfFrame);
      for (;;) {
        if (!hasEnded && !this.#hasRoom()) return;
        const message = stream.reader.tryRead(this.#readFrame, this.#maxFrame);
        if (message === undefined) return;
        stream.messages++;
        const reply = answer(message);
        const isAllowed = reply !== undefined && this.#spend(sizeOfMessage(reply), effects);
        if (isAllowed && !stream.isFinished) effects.write(id, streamFrame(reply));
        else this.#finish(id, effects);
      }
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      effects.drop(error.reason);
      effects.abort(id);
      this.#forget(id);
    }
  }

  #remember(id: ExchangeId, store?: string, to?: Address): void {
    // Waiting data is never more than one message and the rest of the same chunk.
    const reader = new StreamReader(2 * this.#maxFrame + MAX_CHUNK_BYTES);
    this.streams.set(id, { reader, isFinished: false, store, to, messages: 0 });
    this.open[id > 0 ? "dialed" : "accepted"]++;
  }

  #finish(id: ExchangeId, effects: Effects): void {
    const stream = this.streams.get(id);
    if (stream === undefined || stream.isFinished) return;
    stream.isFinished = true;
    effects.finish(id);
  }

  #forget(id: ExchangeId): void {
    if (this.streams.delete(id)) this.open[id > 0 ? "dialed" : "accepted"]--;
  }
}
