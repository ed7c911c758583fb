/**
 * Flow control at a publisher: its messages stay available until each responsive subscriber has
 * them, and `publish` waits while too many messages are outstanding.
 *
 *     log ── evicted, but a subscriber may lack the batch ──▶ held ── sent or confirmed ──▶ dropped
 *
 * The publisher knows which batches it has not yet sent to a direct receiver. It cannot see what
 * the subscribers behind a relay lack, so it asks them with a multicast, which bypasses paused
 * members. No multicast is needed if a batch stays in the log for longer than a repair takes.
 * @module
 */
import { CONVERGENCE_MS } from "../../../core/kernel/index.ts";
import type { DirectoryView } from "../../../core/kernel/index.ts";
import type { StreamHandOvers } from "./hand-overs.ts";
import type { TopicSendQueues } from "./send-queues.ts";
import { isRelay } from "./stream.ts";
import type { KeptBatch } from "./stream.ts";
import { isFlatGroup } from "./streams.ts";
import type { BatchHolder, TopicStreams } from "./streams.ts";
import type { PubSubContext } from "./wire.ts";

/**
 * How long after its publication a message is held for subscribers behind relays. That is several
 * times what it takes to bypass a paused relay.
 */
const HOLD_MS = CONVERGENCE_MS;

export class FlowControl implements BatchHolder {
  readonly #streams: TopicStreams;
  readonly #queues: TopicSendQueues;
  readonly #handOvers: StreamHandOvers;
  readonly #directory: DirectoryView;

  constructor(
    streams: TopicStreams,
    queues: TopicSendQueues,
    handOvers: StreamHandOvers,
    directory: DirectoryView,
  ) {
    this.#streams = streams;
    this.#queues = queues;
    this.#handOvers = handOvers;
    this.#directory = directory;
  }

  /**
   * Returns whether a publication must wait. A publisher always waits for a slow subscriber, but
   * waits for a stuck subscriber only if no other subscriber is reading.
   */
  mustWait(topic: string): boolean {
    if (this.#streams.holdsTooMuch && this.#mayHold(topic)) return true;
    const stream = this.#streams.topic(topic)?.own;
    if (stream === undefined) return false;
    let isStuck = false;
    let isRead = false;
    for (const { peer, next } of stream.feeds) {
      const state = this.#queues.stateOf(peer);
      if (state === "slow" && next <= stream.head) return true;
      if (state === "stuck") isStuck ||= next <= stream.head;
      else isRead ||= state !== "down";
    }
    return isStuck && !isRead;
  }

  mustHold(batch: KeptBatch, context: PubSubContext): boolean {
    const { stream } = batch;
    const isRecent = context.now - batch.publishedAt < HOLD_MS;
    if (isRecent && batch.position > stream.confirmed && stream.feeds.some(isRelay)) {
      this.#handOvers.confirm(stream, context);
      return true;
    }
    for (const { peer, next } of stream.feeds) {
      if (next > batch.position) continue;
      const state = this.#queues.stateOf(peer);
      if (state === "free" || state === "slow") return true;
    }
    return false;
  }

  /** Returns whether another message on this topic might have to be held. */
  #mayHold(topic: string): boolean {
    const subscribers = this.#directory.membersWith("topic", topic);
    if (subscribers.length > 0 && !isFlatGroup(subscribers, this.#directory)) return true;
    return subscribers.some((peer) => this.#queues.stateOf(peer) === "slow");
  }
}
