/**
 * Sends messages within the round's budget: in a datagram if they fit one, else over a connection.
 *
 *     messages of several stores ──▶ │ a b c │ d e │ ──▶ packets          f, which is larger ──▶ a stream of its own
 *     changes ──▶ packets or sessions: see `ChangeSender`
 *
 * Only a session finds a way round a broken link. While it uses one, comparisons go with it.
 * @module
 */
import type { ExchangeId, ExchangeInput, PeerId, Peers } from "../kernel/index.ts";
import type { InputContext } from "./input-context.ts";
import { RoundBudget } from "./round-budget.ts";
import type { SavedRoundBudget } from "./round-budget.ts";
import type { AntiEntropyConfig } from "./config.ts";
import { ComparisonStreams } from "./comparison-streams.ts";
import type { Answer, SavedComparisonStreams, StreamedComparison } from "./comparison-streams.ts";
import { ENVELOPE_BYTES, MAX_TALKS, sizeOfMessage, TALK_PART } from "./wire.ts";
import type { AntiEntropyMessage, TalkPart } from "./messages.ts";

type Effects = InputContext["effects"];

/** In a session, large messages must not hold up changes. */
export const COMPARISON_FLOW = 2;

export interface SavedThrottledSender {
  readonly budget: SavedRoundBudget;
  readonly streams: SavedComparisonStreams;
}

export class ThrottledSender {
  readonly #config: AntiEntropyConfig;
  readonly #peers: Peers;
  readonly #budget: RoundBudget;
  readonly #streams: ComparisonStreams;

  constructor(config: AntiEntropyConfig, peers: Peers) {
    this.#config = config;
    this.#peers = peers;
    this.#budget = new RoundBudget(config);
    this.#streams = new ComparisonStreams(config);
  }

  /** A new round has a new budget. Streams that have waited for it go on. */
  renew(effects: Effects, answer: Answer): void {
    this.#budget.renew();
    this.#streams.resume(effects, this.#allowed(answer, effects), this.#hasRoom);
  }

  /** Whether one more answer may be worked out in this round. */
  mayAnswer(effects: Effects): boolean {
    if (this.#budget.takeAnswer()) return true;
    effects.drop("tooManyAnswers");
    return false;
  }

  /** Messages of several stores in as few packets as may be, and what fits none over streams. */
  sendParts(parts: readonly TalkPart[], peer: PeerId, effects: Effects): void {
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
      if (size > room) this.send({ type: "talk", parts: [part] }, peer, effects);
      else {
        if (size > left || packet.length >= MAX_TALKS) flush();
        packet.push(part);
        left -= size;
      }
    }
    flush();
  }

  /** In a datagram; a comparison that fits none over a stream. Returns false if it is not sent at all. */
  send(message: AntiEntropyMessage, peer: PeerId, effects: Effects): boolean {
    const isComparison = message.type === "talk" || message.type === "summary";
    if (isComparison && effects.isRelayed?.(peer) === true) {
      return this.post(message, peer, effects, COMPARISON_FLOW);
    }
    const size = this.#allowedSize(message, effects);
    if (size === undefined) return false;
    if (message.type === "talk" && size > this.#config.packetBytes) {
      return this.#streams.dial(this.#peers.addressOf(peer), message, effects);
    }
    effects.send(peer, message);
    return true;
  }

  /** In the session with the peer. Returns false if it is not sent at all. */
  post(message: AntiEntropyMessage, peer: PeerId, effects: Effects, flow?: number): boolean {
    if (this.#allowedSize(message, effects) === undefined) return false;
    effects.post(peer, message, flow);
    return true;
  }

  /**
   * Handles streams. `answer` takes a message from a stream and returns the answer, if there is
   * one. If the round has no room for an answer, the stream waits for the next round, so that a
   * long transfer continues.
   */
  handle(input: ExchangeInput, effects: Effects, answer: Answer): void {
    this.#streams.handle(input, effects, this.#allowed(answer, effects), this.#hasRoom);
  }

  /** Whether a comparison of the store with the peer, which this node sends over a stream, is under way. */
  isComparing(store: string, peer: PeerId): boolean {
    return this.#streams.isComparing(store, this.#peers.addressOf(peer));
  }

  /** The comparison on this stream, once it is known what it is about. */
  comparisonOn(exchange: ExchangeId): StreamedComparison | undefined {
    return this.#streams.comparisonOn(exchange);
  }

  /** Whether there is a stream about the store on which this node can still answer. */
  hasStream(store: string): boolean {
    return this.#streams.hasStream(store);
  }

  save(): SavedThrottledSender {
    return { budget: this.#budget.save(), streams: this.#streams.save() };
  }

  restore({ budget, streams }: SavedThrottledSender): void {
    this.#budget.restore(budget);
    this.#streams.restore(streams);
  }

  readonly #hasRoom = (): boolean => this.#budget.hasRoom(this.#config.maxWordsBytes);

  #allowed(answer: Answer, effects: Effects): Answer {
    return (message) => {
      const reply = answer(message);
      if (reply === undefined) return undefined;
      return this.#allowedSize(reply, effects) === undefined ? undefined : reply;
    };
  }

  /** The bytes of a message; `undefined` if it may not be sent now. */
  #allowedSize(message: AntiEntropyMessage, effects: Effects): number | undefined {
    const size = sizeOfMessage(message);
    const isTooLarge = size > this.#config.maxWordsBytes;
    if (!isTooLarge && this.#budget.takeBytes(size)) return size;
    effects.drop(isTooLarge ? "tooLarge" : "overBudget");
    return undefined;
  }
}
