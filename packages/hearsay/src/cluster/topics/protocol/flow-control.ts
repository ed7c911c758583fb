/**
 * Flow control at a publisher: when `publish` waits, and for whom its messages stay available.
 *
 *     log ── evicted, but a subscriber may lack the batch ──▶ held ── sent or confirmed ──▶ dropped
 *
 * With the pace `slowest`, a batch is held until each responsive subscriber has it. With `fastest`,
 * it is held for slower subscribers only while it is recent.
 *
 * The publisher knows which batches it has not yet sent to a direct receiver. It cannot see what
 * the subscribers behind a relay lack, so it asks them with a multicast, which bypasses paused
 * members.
 * @module
 */
import type { DirectoryView } from "../../../core/kernel/index.ts";
import type { Pace } from "../../../gossip/topic/protocol/pace.ts";
import type { StreamHandOvers } from "./hand-overs.ts";
import { SEND_QUEUE_BYTES } from "./send-queues.ts";
import type { TopicSendQueues } from "./send-queues.ts";
import type { SlowReaders } from "./slow-readers.ts";
import { isRecent, isRelay } from "./stream.ts";
import type { KeptBatch, TopicStream } from "./stream.ts";
import { isFlatGroup } from "./streams.ts";
import type { BatchHolder, TopicStreams } from "./streams.ts";
import type { PubSubContext } from "./wire.ts";

export class FlowControl implements BatchHolder {
  readonly #streams: TopicStreams;
  readonly #queues: TopicSendQueues;
  readonly #handOvers: StreamHandOvers;
  readonly #directory: DirectoryView;
  readonly #readers: SlowReaders;

  constructor(
    streams: TopicStreams,
    queues: TopicSendQueues,
    handOvers: StreamHandOvers,
    directory: DirectoryView,
    readers: SlowReaders,
  ) {
    this.#streams = streams;
    this.#queues = queues;
    this.#handOvers = handOvers;
    this.#directory = directory;
    this.#readers = readers;
  }

  /**
   * Returns whether a publication must wait for the network. With `slowest`, a publisher waits for
   * each slow subscriber. It waits for other subscribers only while none is ready for more.
   */
  mustWait(topic: string, pace: Pace): boolean {
    if (this.#streams.holdsTooMuch && this.#mayHold(topic)) return true;
    const stream = this.#streams.topic(topic)?.own;
    if (stream === undefined) return false;
    if (pace === "slowest" && this.#streams.holdsTooMuchOf(stream)) return true;
    let isBehind = false;
    let isReady = pace === "fastest" && this.#isReadHere(stream);
    for (const { peer, next } of stream.feeds) {
      const state = this.#queues.stateOf(peer);
      if (state === "down") continue;
      const lacks = state !== "free" && next <= stream.head;
      if (lacks && state === "slow" && pace === "slowest") return true;
      if (lacks) isBehind = true;
      else isReady ||= state === "free" || state === "slow";
    }
    return isBehind && !isReady;
  }

  /**
   * Returns whether a publication must wait for readers: with `slowest` for any reader that is
   * behind, and with `fastest` only while no subscriber is ready for more.
   */
  mustWaitForReaders(topic: string, pace: Pace): boolean {
    const readers = this.#readers;
    if (!readers.isAnyBehind(topic)) return false;
    if (pace === "slowest") return true;
    const row = this.#streams.topic(topic);
    if (row?.isSubscribed === true && !readers.areAllOwnBehind(topic)) return false;
    return this.#directory.membersWith("topic", topic).every((peer) => {
      return this.#queues.stateOf(peer) !== "free" || readers.areAllBehind(topic, peer);
    });
  }

  mustHold(batch: KeptBatch, context: PubSubContext): boolean {
    const { stream, position } = batch;
    const { isPaced, feeds } = stream;
    const isNew = isRecent(batch, context.now);
    // A small stream needs no multicast for old batches: they fit into the relays' send queues.
    const mayLag = isNew || (isPaced && stream.bytes > SEND_QUEUE_BYTES);
    if (mayLag && position > stream.confirmed && feeds.some(isRelay)) {
      this.#handOvers.confirm(stream, context);
      return true;
    }
    if (!isPaced && !isNew) {
      // Only the fastest subscriber is still waited for.
      if (this.#isReadHere(stream) || feeds.some(({ next }) => next > position)) return false;
    }
    for (const { peer, next } of feeds) {
      if (next > position) continue;
      const state = this.#queues.stateOf(peer);
      if (state === "free" || state === "slow" || (state === "stuck" && isPaced)) return true;
    }
    return false;
  }

  #isReadHere(stream: TopicStream): boolean {
    return this.#streams.topicOf(stream).isSubscribed;
  }

  /** Returns whether another message on this topic might have to be held. */
  #mayHold(topic: string): boolean {
    const subscribers = this.#directory.membersWith("topic", topic);
    if (subscribers.length > 0 && !isFlatGroup(subscribers, this.#directory)) return true;
    return subscribers.some((peer) => ["slow", "stuck"].includes(this.#queues.stateOf(peer)));
  }
}
