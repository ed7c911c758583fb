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
 * members. The same multicast confirms the batches that a subscriber may decline.
 * @module
 */
import type { DirectoryView } from "../../../core/kernel/index.ts";
import type { Pace } from "../../../gossip/topic/protocol/pace.ts";
import type { PublishBatch } from "./events.ts";
import type { StreamHandOvers } from "./hand-overs.ts";
import { SEND_QUEUE_BYTES } from "./send-queues.ts";
import type { TopicSendQueues } from "./send-queues.ts";
import type { SlowReaders } from "./slow-readers.ts";
import { isRecent, isRelay } from "./stream.ts";
import type { KeptBatch, TopicStream } from "./stream.ts";
import { isFlatGroup } from "./streams.ts";
import type { BatchHolder, TopicStreams } from "./streams.ts";
import type { PubSubContext } from "./wire.ts";

/**
 * The bytes of a stream in its publisher's log that subscribers accept even if a reader is full.
 * Each message counts as 256 bytes plus its payload. Further messages can be declined, so they need
 * a confirmation. A full reader has room for these bytes from 2,048 publishers.
 */
const FREE_CREDIT_BYTES: number = 8 << 10;
const MESSAGE_BYTES = 256;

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
    if (this.#streams.holdsTwoLogs && this.#handOvers.isConfirming(stream)) return true;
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

  /** Returns whether this node promises to hold a new batch for a subscriber that declines it. */
  promisesToHold(stream: TopicStream, { count, payloads }: PublishBatch): boolean {
    if (!stream.isPaced || payloads === undefined) return false;
    const messages = stream.head - stream.floor + count;
    return stream.bytes + payloads.length + MESSAGE_BYTES * messages > FREE_CREDIT_BYTES;
  }

  mustHold(batch: KeptBatch, context: PubSubContext): boolean {
    const { stream, position } = batch;
    const { isPaced, feeds } = stream;
    const isNew = isRecent(batch, context.now);
    // Old batches of a small stream need no confirmation, because they fit into the relays' queues.
    const mayLag = isNew || (isPaced && stream.bytes > SEND_QUEUE_BYTES);
    if (mayLag && feeds.some(isRelay) && this.#awaitsConfirmation(batch, context)) return true;
    if (!isPaced && !isNew) {
      // With `fastest`, an old batch is held only while no subscriber has it.
      if (this.#isReadHere(stream) || feeds.some(({ next }) => next > position)) return false;
    }
    for (const { peer, next } of feeds) {
      if (next > position) continue;
      const state = this.#queues.stateOf(peer);
      if (state === "free" || state === "slow" || (state === "stuck" && isPaced)) return true;
    }
    if (position <= stream.declined) {
      // Also hold a declined batch while a reader is behind, because the multicast skips a paused
      // subscriber.
      return (
        this.#readers.isAnyBehind(stream.name.topic) || this.#awaitsConfirmation(batch, context)
      );
    }
    // A session can acknowledge a batch before the subscriber's `streamDeclined` arrives.
    const mayBeDeclined = batch.isHeld && feeds.length > 0 && (isNew || stream.overdue > 0);
    return mayBeDeclined && this.#awaitsConfirmation(batch, context);
  }

  /** Asks the subscribers to confirm a batch, unless they have confirmed it. */
  #awaitsConfirmation(batch: KeptBatch, context: PubSubContext): boolean {
    if (batch.position <= batch.stream.confirmed) return false;
    this.#handOvers.confirm(batch, context);
    return true;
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
