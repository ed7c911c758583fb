/**
 * What a subscriber does with the messages of a stream. It accepts only the next run. A run after a
 * gap is dropped, and its sender goes back to the gap (go-back-N). So nothing is held back, and
 * nothing comes twice or out of order.
 * @module
 */
import { NO_PEER } from "../kernel/index.ts";
import type { DirectoryView, Instant, PeerId } from "../kernel/index.ts";
import type { MessagesLost, RunReceived } from "./events.ts";
import type { ExpectedMessages } from "./expected-messages.ts";
import type { EagerPush } from "./eager-push.ts";
import type { Grafts } from "./grafts.ts";
import type { LazyPush } from "./lazy-push.ts";
import { unpackPayloads } from "./payloads.ts";
import { headNumber, runAt } from "./stream.ts";
import type { TopicStream } from "./stream.ts";
import type { TopicRow, TopicStreams } from "./streams.ts";
import type { PubSubContext } from "./context.ts";
import type { Edge, GapEnd, GoneMessage, RunMessage, SubscriberMessage } from "./wire.ts";

export interface StreamReceiverParts {
  readonly directory: DirectoryView;
  readonly streams: TopicStreams;
  readonly eager: EagerPush;
  readonly lazy: LazyPush;
  readonly grafts: Grafts;
  readonly expected: ExpectedMessages;
}

export class StreamReceiver {
  readonly #parts: StreamReceiverParts;

  constructor(parts: StreamReceiverParts) {
    this.#parts = parts;
  }

  onMessage(message: SubscriberMessage, peer: PeerId, context: PubSubContext): void {
    const { directory, streams, lazy, grafts } = this.#parts;
    const name = message.stream;
    if (message.type === "gone" && message.position === 0) {
      return grafts.onSourceLost(peer, context.now, name.id);
    }
    const known = streams.get(name.id);
    const topic = streams.topic(known?.name.topic ?? name.topic);
    if (known?.isOwn === true) return;
    // The sender does not know yet that the topic is closed here.
    if (topic?.isSubscribed !== true) return context.effects.drop("notSubscribed");
    const stream = known ?? streams.add(name, false);
    if (message.type === "run") this.#onRun(topic, stream, message, peer, context);
    else if (message.type === "gone") this.#onGone(topic, stream, message, peer, context);
    else if (message.type === "have") {
      if (message.head >= stream.head) this.#follow(stream, message, peer, false, context);
      grafts.onAnnounced(stream, message, peer, message.waitMs, context.now);
    } else {
      // The sender of a wave may lack the messages too.
      const source = directory.member(name.origin) ?? peer;
      grafts.onAnnounced(stream, message, source, lazy.waitOf(stream), context.now);
    }
    streams.trim();
  }

  /** No node is known to have a gap. History is not skipped, because it may still be announced. */
  onSourceless(stream: TopicStream, end: GapEnd, context: PubSubContext): void {
    const { streams, grafts } = this.#parts;
    if (isDue(streams.topicOf(stream), end, context.now)) this.#skip(stream, end, context);
    else grafts.forget(stream.name.id);
  }

  /** Goes on behind a gap that cannot be filled, and reports what was due in it. */
  #skip(stream: TopicStream, end: GapEnd, context: PubSubContext): void {
    const { streams, eager, lazy, grafts } = this.#parts;
    const { topic, origin, epoch } = stream.name;
    const count = end.position - grafts.historyOf(stream);
    if (count > 0 && isDue(streams.topicOf(stream), end, context.now)) {
      const loss = { from: headNumber(stream) + 1, to: end.number, count };
      context.effects.notify<MessagesLost>({ type: "messagesLost", topic, origin, epoch, ...loss });
    }
    streams.skip(stream, end, context.now);
    grafts.onProgress(stream, context.now);
    eager.pump(stream, context);
    lazy.note(stream, context);
  }

  #onRun(
    topic: TopicRow,
    stream: TopicStream,
    message: RunMessage,
    peer: PeerId,
    context: PubSubContext,
  ): void {
    const { streams, eager, lazy, grafts, expected } = this.#parts;
    const { position, count, number, hops, ageMs, payloads } = message;
    const { now, effects } = context;
    const isWhole = payloads === undefined || unpackPayloads(payloads) === count;
    if (count === 0 || !isWhole) return effects.drop("malformed");
    if (position <= stream.head) return this.#onRepeated(stream, message, peer, context);
    if (position > stream.head + 1) {
      effects.drop("afterGap");
      const last = { head: position + count - 1, number: number + count - 1, ageMs };
      return grafts.onAnnounced(stream, last, peer, 0, now);
    }
    const publishedAt = (now - ageMs) as Instant;
    stream.askAfterMs = message.askAfterMs;
    this.#follow(stream, message, peer, true, context);
    streams.append(stream, { position, count, number, hops, publishedAt, cameAt: now, payloads });
    eager.pump(stream, context);
    grafts.onProgress(stream, now);
    lazy.note(stream, context);
    // No tree has brought it, so the next subscriber may lack it too.
    if (!message.isTree && stream.treeReach + stream.graftReach === 0 && ageMs > 0) {
      lazy.toSuccessor(stream, 0, context);
    }
    if (publishedAt <= topic.forgottenAt) return;
    const { name } = stream;
    if (payloads === undefined) {
      return expected.onNamed(name, number, count, publishedAt >= topic.readyAt, now);
    }
    effects.notify<RunReceived>({
      type: "runReceived",
      topic: name.topic,
      origin: name.origin,
      epoch: name.epoch,
      number,
      count,
      payloads,
      hops,
      ageMs,
    });
  }

  /** If two edges deliver the same run, the tree's edge stays, unless it lags. */
  #onRepeated(
    stream: TopicStream,
    message: RunMessage,
    peer: PeerId,
    context: PubSubContext,
  ): void {
    const { position, isTree } = message;
    context.effects.drop("repeated");
    if (!isTree) {
      if (peer !== stream.grafted)
        context.effects.post(peer, { type: "pruneStream", id: stream.name.id });
      return;
    }
    if (position <= stream.floor) return;
    const lagMs = context.now - runAt(stream, position).cameAt;
    if (lagMs < this.#parts.lazy.waitOf(stream))
      this.#follow(stream, message, peer, false, context);
  }

  #onGone(
    topic: TopicRow,
    stream: TopicStream,
    message: GoneMessage,
    peer: PeerId,
    context: PubSubContext,
  ): void {
    if (message.position <= stream.head) return;
    const isWanted = isDue(topic, message, context.now);
    if (isWanted && !this.#parts.grafts.onLacking(stream, peer, message, context)) return;
    this.#skip(stream, message, context);
  }

  /**
   * Adopts the reach that an edge without a gap assigns to this node.
   * @param hasRun a run follows at once, so new receivers need no announcement
   */
  #follow(
    stream: TopicStream,
    edge: Edge,
    peer: PeerId,
    hasRun: boolean,
    context: PubSubContext,
  ): void {
    const { eager, grafts, lazy } = this.#parts;
    const before = Math.max(stream.treeReach, stream.graftReach);
    if (edge.isTree) {
      stream.treeReach = edge.reach;
      if (stream.grafted === peer) stream.grafted = NO_PEER;
      else grafts.prune(stream, context);
    } else if (peer === stream.grafted) stream.graftReach = edge.reach;
    if (stream.grafted === NO_PEER) stream.graftReach = 0;
    if (Math.max(stream.treeReach, stream.graftReach) === before) return;
    const changed = eager.reshape(stream, stream.head + 1);
    if (hasRun) return;
    for (const feed of changed) eager.announce(stream, feed.peer, 0, context);
    lazy.note(stream, context);
  }
}

/** Whether a message is a loss if it does not come. */
function isDue({ readyAt, forgottenAt }: TopicRow, { ageMs }: GapEnd, now: Instant): boolean {
  return now - ageMs >= readyAt && now - ageMs > forgottenAt;
}
