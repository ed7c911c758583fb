/**
 * Sends messages within the byte budget of a round. A message is sent in a datagram if it fits, and
 * otherwise on a connection.
 *
 *     small messages of several stores ──▶ │ a b c │ d e │ ──▶ packets
 *     a message that exceeds a packet  ──▶ its own stream
 *
 * A comparison that has moved to a stream stays on that stream. The side that ends the comparison
 * also ends the stream:
 *
 *     dialed     ── dial, message ──▶   ◀── answer ──   ── message ──▶   ◀── end     end ──▶
 *     accepted                                                           has no answer
 *
 * A node opens no second stream for the same store and peer while the first is in use, because both
 * would carry the same data and delay each other. With many stores, most comparisons use the
 * session, because dozens of connections would overrun a slow line and starve each other.
 *
 * Many messages can arrive on a connection at once. One input handles only a limited number of them
 * (a _step_), so that the host can run other work. The next step follows when a stream is writable,
 * or after 1 ms.
 *
 * A stream's timeout cannot see the progress of a message that is being sent. Each answer is
 * therefore as large as the stream's `DeliveryWindow`, for which the next message is the
 * acknowledgement. If a stream fails nevertheless, its dialer tells the handler (`stalled`).
 *
 * Only a session (a reliable, ordered channel to a peer) can route around a broken link, so
 * comparisons use the session while it is relayed.
 * @module
 */
import { NO_BYTES, StreamReader } from "../../core/codec/index.ts";
import type { Reader } from "../../core/codec/index.ts";
import {
  DecodeError,
  DeliveryWindow,
  earlier,
  later,
  LazyMap,
  NEVER,
  NO_PEER,
} from "../../core/kernel/index.ts";
import type {
  Address,
  ExchangeId,
  ExchangeInput,
  Instant,
  PeerId,
  Peers,
} from "../../core/kernel/index.ts";
import type { AntiEntropyConfig } from "./config.ts";
import type { InputContext } from "./input-context.ts";
import type { AntiEntropyMessage, ComparisonMessage, ComparisonPart } from "./messages.ts";
import {
  ENVELOPE_BYTES,
  MAX_IN_FLIGHT_BYTES,
  MAX_COMPARISON_MESSAGES,
  readFrame,
  sizeOfMessage,
  storeOfFrame,
  streamFrame,
  COMPARISON_PART,
} from "./wire.ts";

type Effects = InputContext["effects"];

/** Handles the comparison messages that arrive on streams and in sessions. */
export interface ComparisonHandler {
  /**
   * Returns up to `count` answers, or `undefined` to end the comparison. `poster` is the peer whose
   * session delivered the message, or `NO_PEER` if it arrived on a stream. `partBytes` is the
   * size of an answer that the path delivers in time.
   */
  answer(
    part: ComparisonPart,
    count: number,
    poster: PeerId,
    context: InputContext,
    partBytes: number,
  ): ComparisonPart[] | undefined;
  /** An open stream that this node has dialed has failed in the middle of a comparison. */
  stalled?(store: string, peer: PeerId, context: InputContext): void;
  /** See `NamedReplicas.lacksSession`. @default false */
  lacksSession?(store: string, peer: PeerId): boolean;
  /** See `Store.streamed`. */
  streamed(store: string, isOpen: boolean, hasCome: boolean, now: Instant): void;
}

interface Stream {
  readonly reader: StreamReader;
  isFinished: boolean;
  /** Whether the peer has ended its side. */
  hasEnded: boolean;
  /** Whether received messages may be waiting for a step. */
  isWaiting: boolean;
  /** The store that is being compared. It is known once the first bytes have arrived. */
  store: string | undefined;
  readonly to: Address | undefined;
  messages: number;
  chunkAt: number;
  isOpen: boolean;
  readonly window: DeliveryWindow;
  /** The latest message that this node has written. */
  sent: { readonly bytes: number; readonly at: Instant } | undefined;
}

/** The size of a message on a path that has not been measured. It takes 2 s at 32 kbit/s. */
export const FIRST_PART_BYTES: number = 8 << 10;

/** Comparisons have their own flow in a session, so that large messages do not delay changes. */
const COMPARISON_FLOW = 2;
/** The number of streams to one peer beyond which a large comparison moves to the session. */
const STREAMS_PER_PEER = 2;
/** The bytes that a frame adds to its message. */
const FRAME_BYTES = 4;
/**
 * The maximum number of bytes that a stream can receive at once, in addition to the bytes in flight
 * and two messages. If more bytes arrive, the stream is closed (`tooLarge`). The limit is 16 times
 * what Node.js reads at once.
 */
const MAX_CHUNK_BYTES = 1 << 20;

/**
 * The maximum size, in bytes, of comparison messages from sessions that wait to be processed.
 * Beyond the limit, the node processes the oldest messages immediately, which slows the senders
 * down.
 */
const MAX_QUEUED_COMPARISON_BYTES = 16 << 20;
/**
 * A step ends when the bytes that it has read and written reach this factor times `maxWordsRows`.
 * That is one message of small rows on a stream, and about two messages in sessions, whose steps
 * wait for a timer.
 */
const STEP_BYTES_PER_ROW = { stream: 16, sessions: 48 } as const;
/**
 * With two answers to each message, the bytes in flight double in each round trip, as in TCP's slow
 * start.
 */
const ANSWERS_PER_MESSAGE = 2;

export class ThrottledSender {
  /** The time at which the next step is due. */
  deadline: Instant = NEVER;
  readonly #handler: ComparisonHandler;
  readonly #config: AntiEntropyConfig;
  readonly #peers: Peers;
  /** Whether every message is sent in a session, as it is between overlay neighbours. */
  readonly #onlyPosts: boolean;
  #onlyDatagrams = false;
  readonly #maxFrame: number;
  readonly #readFrame: (reader: Reader) => AntiEntropyMessage;
  /** The answers and bytes that this round has used of its budget. */
  private answers = 0;
  private bytes = 0;
  private readonly streams = new LazyMap<ExchangeId, Stream>();
  private readonly open = { dialed: 0, accepted: 0 };
  private lastDialed = 0;
  /** The messages from sessions that wait for a step, in order of arrival. */
  private readonly queue: { readonly part: ComparisonPart; readonly peer: PeerId }[] = [];
  private queuedBytes = 0;
  /**
   * The bytes read and written in the current step for sessions. Each message is a separate input,
   * so only a timeout starts a new step.
   */
  private sessionStepBytes = 0;

  constructor(
    config: AntiEntropyConfig,
    peers: Peers,
    handler: ComparisonHandler,
    onlyPosts = false,
  ) {
    this.#onlyPosts = onlyPosts;
    this.#handler = handler;
    this.#config = config;
    this.#peers = peers;
    this.#maxFrame = config.maxWordsBytes + FRAME_BYTES;
    this.#readFrame = (reader) => readFrame(reader, config.maxWordsBytes);
  }

  /** Sends every message as a datagram from now on, because the host has nothing else. */
  useOnlyDatagrams(): void {
    this.#onlyDatagrams = true;
  }

  get hasStreams(): boolean {
    return !this.#onlyDatagrams;
  }

  /** Resets the budget for a new round, and resumes the messages that have waited for it. */
  renew(context: InputContext): void {
    this.answers = this.bytes = 0;
    this.step(context);
  }

  /** Runs one step for the sessions, and one step for the stream that has waited longest. */
  step(context: InputContext): void {
    this.deadline = NEVER;
    this.sessionStepBytes = 0;
    this.#readQueue(context);
    const [next, ...others] = Array.from(this.streams).filter(([, { isWaiting }]) => isWaiting);
    if (next === undefined) return;
    const [exchange, stream] = next;
    this.streams.delete(exchange);
    this.streams.set(exchange, stream);
    this.onStream({ type: "writable", exchange }, context);
    if (others.length > 0) this.#stepSoon(context);
  }

  onPosted({ parts }: ComparisonMessage, peer: PeerId, context: InputContext): void {
    for (const part of parts) {
      this.queue.push({ part, peer });
      this.queuedBytes += COMPARISON_PART.sizeOf(part);
    }
    this.#readQueue(context);
  }

  /** Whether one more answer may be computed in this round. */
  mayAnswer(effects: Effects): boolean {
    const isAllowed = this.answers < this.#config.maxAnswers;
    if (isAllowed) this.answers++;
    else effects.drop("tooManyAnswers");
    return isAllowed;
  }

  /** Sends the messages of several stores in as few packets as possible, or in the session. */
  sendParts(
    parts: readonly ComparisonPart[],
    peer: PeerId,
    isPosted: boolean,
    effects: Effects,
  ): void {
    const capacity = this.#config.packetBytes - ENVELOPE_BYTES;
    let packet: ComparisonPart[] = [];
    let left = capacity;
    const flush = (): void => {
      if (packet.length > 0) this.send({ type: "comparison", parts: packet }, peer, effects);
      packet = [];
      left = capacity;
    };
    for (const part of parts) {
      const size = COMPARISON_PART.sizeOf(part);
      if (isPosted)
        this.post({ type: "comparison", parts: [part] }, peer, effects, COMPARISON_FLOW);
      else if (size > capacity) this.send({ type: "comparison", parts: [part] }, peer, effects);
      else {
        if (size > left || packet.length >= MAX_COMPARISON_MESSAGES) flush();
        packet.push(part);
        left -= size;
      }
    }
    flush();
  }

  /** Sends a datagram, or opens a stream for a large comparison. Returns whether it was sent. */
  send(message: AntiEntropyMessage, peer: PeerId, effects: Effects): boolean {
    if (this.#onlyPosts) return this.post(message, peer, effects);
    const isComparison = message.type === "comparison" || message.type === "summary";
    if (isComparison && effects.isRelayed?.(peer) === true) {
      return this.post(message, peer, effects, COMPARISON_FLOW);
    }
    const size = sizeOfMessage(message);
    if (!this.#spend(size, effects)) return false;
    if (message.type === "comparison" && size > this.#config.packetBytes && !this.#onlyDatagrams) {
      return this.#dial(peer, message, effects);
    }
    effects.send(peer, message);
    return true;
  }

  /** Sends a message in the session with the peer. Returns whether it was sent. */
  post(message: AntiEntropyMessage, peer: PeerId, effects: Effects, flow?: number): boolean {
    if (!this.#spend(sizeOfMessage(message), effects)) return false;
    if (this.#onlyDatagrams) effects.send(peer, message);
    else effects.post(peer, message, flow);
    return true;
  }

  /**
   * Handles an event of a stream. If the round's budget allows no further answer, the stream waits
   * for the next round.
   */
  onStream(input: ExchangeInput, context: InputContext): void {
    const { exchange, type } = input;
    const { effects, now } = context;
    if (type === "accepted") {
      if (this.open.accepted < this.#config.maxStreams) return this.#remember(exchange);
      effects.drop("tooManyTalks");
      return effects.abort(exchange);
    }
    const stream = this.streams.get(exchange);
    if (stream === undefined || (type === "writable" && !stream.isWaiting)) return;
    stream.hasEnded ||= type === "ended";
    if (type === "chunk") stream.chunkAt = now;
    if (type === "opened") stream.isOpen = true;
    if (type === "opened" && stream.sent !== undefined) stream.sent = { ...stream.sent, at: now };
    if (type === "failed") this.#onFailed(exchange, stream, context);
    else this.#read(exchange, stream, type === "chunk" ? input.bytes : NO_BYTES, context);
    if (stream.store === undefined) return;
    // On a busy node, a large message takes long to arrive, so each chunk tells the store that the
    // sender is alive.
    const continues = this.streams.has(exchange) && stream.messages > 0 && !stream.isFinished;
    const isOpen = this.#hasStream(stream.store);
    this.#handler.streamed(stream.store, isOpen, type === "chunk" && continues, now);
  }

  #onFailed(id: ExchangeId, stream: Stream, context: InputContext): void {
    this.#forget(id);
    const { store, to, isOpen, isFinished } = stream;
    if (store !== undefined && to !== undefined && isOpen && !isFinished)
      this.#handler.stalled?.(store, this.#peers.at(to), context);
  }

  /** When a chunk last arrived on a stream that is in the middle of a message. */
  get arrivingAt(): number {
    let at = -Infinity;
    for (const { reader, isWaiting, chunkAt } of this.streams.values())
      if (reader.available > 0 && !isWaiting) at = Math.max(at, chunkAt);
    return at;
  }

  /** Whether a stream that this node dialed to the peer for this store is still in use. */
  isComparing(store: string, peer: PeerId): boolean {
    const to = this.#peers.addressOf(peer);
    for (const stream of this.streams.values()) {
      if (stream.store === store && stream.to === to && !stream.isFinished) return true;
    }
    return false;
  }

  /** Whether there is a stream for the store on which this node can still answer. */
  #hasStream(store: string): boolean {
    for (const one of this.streams.values())
      if (one.store === store && !one.isFinished) return true;
    return false;
  }

  /** Deducts a message's size from the budget. Returns false if the message may not be sent now. */
  #spend(size: number, effects: Effects): boolean {
    const isTooLarge = size > this.#config.maxWordsBytes;
    const isAllowed = !isTooLarge && this.bytes + size <= this.#config.maxRoundBytes;
    if (isAllowed) this.bytes += size;
    else effects.drop(isTooLarge ? "tooLarge" : "overBudget");
    return isAllowed;
  }

  /**
   * The number of maximum-size answers to one message that the budget allows. The first answer of a
   * round is always allowed.
   */
  #allowedAnswers(): number {
    const { maxRoundBytes, maxWordsBytes } = this.#config;
    const fitting = Math.floor((maxRoundBytes - this.bytes) / maxWordsBytes);
    return Math.min(ANSWERS_PER_MESSAGE, Math.max(fitting, Number(this.bytes === 0)));
  }

  /** Schedules the next step. If the budget is used up, the next round runs the step instead. */
  #stepSoon({ now }: InputContext): void {
    if (this.#allowedAnswers() > 0) this.deadline = earlier(this.deadline, later(now, 1));
  }

  #readQueue(context: InputContext): void {
    const stepBytes = STEP_BYTES_PER_ROW.sessions * this.#config.maxWordsRows;
    for (let next; (next = this.queue[0]) !== undefined;) {
      const count = this.#allowedAnswers();
      const mustWait = count === 0 || this.sessionStepBytes >= stepBytes;
      if (mustWait && this.queuedBytes <= MAX_QUEUED_COMPARISON_BYTES) break;
      const { part, peer } = next;
      const [size, before] = [COMPARISON_PART.sizeOf(part), this.bytes];
      this.queue.shift();
      this.queuedBytes -= size;
      const answers = this.#handler.answer(part, Math.max(1, count), peer, context, Infinity) ?? [];
      if (this.#peers.has(peer)) this.sendParts(answers, peer, true, context.effects);
      this.sessionStepBytes += size + this.bytes - before;
    }
    if (this.sessionStepBytes >= stepBytes) this.#stepSoon(context);
  }

  #dial(peer: PeerId, message: ComparisonMessage, effects: Effects): boolean {
    const store = message.parts[0]?.store;
    const isInFlight = store !== undefined && this.isComparing(store, peer);
    const to = this.#peers.addressOf(peer);
    const toPeer = [...this.streams.values()].filter((one) => one.to === to && !one.isFinished);
    const lacksSession = store !== undefined && this.#handler.lacksSession?.(store, peer) === true;
    if (!isInFlight && !lacksSession && toPeer.length >= STREAMS_PER_PEER) {
      effects.post(peer, message, COMPARISON_FLOW);
      return true;
    }
    if (isInFlight || this.open.dialed >= this.#config.maxStreams) {
      effects.drop(isInFlight ? "talkUnderWay" : "tooManyTalks");
      return false;
    }
    const id = ++this.lastDialed as ExchangeId;
    const frame = streamFrame(message);
    // The time is set when the stream opens.
    this.#remember(id, store, to, { bytes: frame.length, at: NEVER });
    effects.dial(id, to);
    effects.write(id, frame);
    return true;
  }

  /** Buffers the received bytes, and runs one step. */
  #read(id: ExchangeId, stream: Stream, bytes: Uint8Array, context: InputContext): void {
    const { effects } = context;
    const { reader } = stream;
    const stepBytes = STEP_BYTES_PER_ROW.stream * this.#config.maxWordsRows;
    try {
      reader.push(bytes);
      stream.store ??= reader.peek(storeOfFrame);
      const [unread, spent] = [reader.available, this.bytes];
      stream.isWaiting = false;
      while (reader.available > 0) {
        const work = unread - reader.available + this.bytes - spent;
        stream.isWaiting = work >= stepBytes || this.#allowedAnswers() === 0;
        if (stream.isWaiting) {
          const awaitsWritable = this.bytes > spent && !stream.isFinished;
          return awaitsWritable ? undefined : this.#stepSoon(context);
        }
        const message = reader.tryRead(this.#readFrame, this.#maxFrame);
        if (message === undefined) break;
        stream.messages++;
        if (!this.#answerOn(id, stream, message, context)) this.#finish(id, effects);
      }
      if (!stream.hasEnded) return;
      this.#finish(id, effects);
      this.#forget(id);
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      effects.drop(error.reason);
      effects.abort(id);
      this.#forget(id);
    }
  }

  /** Returns whether the comparison continues. */
  #answerOn(
    id: ExchangeId,
    stream: Stream,
    message: AntiEntropyMessage,
    context: InputContext,
  ): boolean {
    const { effects, now } = context;
    if (message.type !== "comparison") {
      effects.drop("unasked");
      return false;
    }
    const count = this.#allowedAnswers();
    const { window, sent } = stream;
    if (sent !== undefined) window.onAcknowledged(sent.bytes, now - sent.at);
    stream.sent = undefined;
    let continues = false;
    for (const part of message.parts) {
      const answers = this.#handler.answer(part, count, NO_PEER, context, window.bytes);
      continues ||= answers !== undefined;
      for (const answer of answers ?? []) {
        const reply: ComparisonMessage = { type: "comparison", parts: [answer] };
        if (stream.isFinished || !this.#spend(sizeOfMessage(reply), effects)) return false;
        const frame = streamFrame(reply);
        stream.sent = { bytes: frame.length, at: now };
        effects.write(id, frame);
      }
    }
    return continues;
  }

  #remember(id: ExchangeId, store?: string, to?: Address, sent?: Stream["sent"]): void {
    const reader = new StreamReader(MAX_IN_FLIGHT_BYTES + 2 * this.#maxFrame + MAX_CHUNK_BYTES);
    const state = { isFinished: false, hasEnded: false, isWaiting: false, isOpen: false };
    const window = new DeliveryWindow(FIRST_PART_BYTES);
    this.streams.set(id, {
      reader,
      store,
      to,
      window,
      sent,
      messages: 0,
      chunkAt: -Infinity,
      ...state,
    });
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
