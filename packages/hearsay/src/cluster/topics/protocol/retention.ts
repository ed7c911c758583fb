/**
 * Decides which streams a node remembers after their messages have left the log. The head of a
 * stream prevents duplicates, and shows a returning subscriber what it has missed.
 *
 *     idle ── no longer recent ──▶ kept while it is needed ──▶ forgotten
 *
 * A subscriber needs the streams of its open topics. A publisher needs each of its streams that has
 * a subscriber, even if the subscriber is unreachable. Traffic on other topics therefore never
 * displaces a needed stream.
 * @see docs/protocols/publish-subscribe.md
 * @module
 */
import { Fifo, LazySet } from "../../../core/kernel/index.ts";
import type { DirectoryView } from "../../../core/kernel/index.ts";
import type { Grafts } from "./grafts.ts";
import type { StreamPublishers } from "./publishers.ts";
import type { TopicStream } from "./stream.ts";
import type { TopicStreams } from "./streams.ts";

/**
 * The maximum number of pairs of a topic and a publisher that a node remembers although they are
 * not in use, such as those of closed topics. Beyond the limit, a newly opened topic can get less
 * history.
 */
const MAX_IDLE_STREAMS = 16_384;
/**
 * The maximum number of pairs of an open topic and a publisher that a subscriber tracks exactly, at
 * about 400 bytes each. Beyond the limit, a subscriber can be told that it has missed messages that
 * it has received.
 */
const MAX_KEPT_STREAMS = 1_048_576;
/**
 * The maximum number of topics of failed members, for which a publisher remembers its streams in
 * case the member returns. Beyond the limit, the topics of the earliest failure are forgotten.
 */
const MAX_ABSENT_TOPICS = 262_144;

export interface RetentionLimits {
  readonly idle: number;
  readonly kept: number;
}

export class StreamRetention {
  readonly #streams: TopicStreams;
  readonly #grafts: Grafts;
  readonly #publishers: StreamPublishers;
  readonly #directory: DirectoryView;
  readonly #limits: RetentionLimits;
  /**
   * The idle streams that are still needed. They are reviewed in rotation, twice as fast as the
   * queue can grow.
   */
  private readonly kept = new Fifo<TopicStream>();
  private keptOwn = 0;
  private readonly absentTopics = new LazySet<string>();

  constructor(
    streams: TopicStreams,
    grafts: Grafts,
    publishers: StreamPublishers,
    directory: DirectoryView,
    limits: RetentionLimits = { idle: MAX_IDLE_STREAMS, kept: MAX_KEPT_STREAMS },
  ) {
    this.#streams = streams;
    this.#grafts = grafts;
    this.#publishers = publishers;
    this.#directory = directory;
    this.#limits = limits;
  }

  get isDue(): boolean {
    return this.#streams.idle.size > this.#limits.idle;
  }

  /**
   * Records that a subscriber of these topics was declared dead. It may only be partitioned, and
   * return later.
   */
  onSubscriberFailed(topics: readonly string[]): void {
    const { absentTopics } = this;
    for (const topic of topics) {
      absentTopics.delete(topic);
      absentTopics.add(topic);
    }
    for (const topic of absentTopics) {
      if (absentTopics.size <= MAX_ABSENT_TOPICS) return;
      absentTopics.delete(topic);
    }
  }

  /** @param giveUp reports the gap of a stream that is about to be forgotten */
  sweep(giveUp: (stream: TopicStream) => void): void {
    const { idle } = this.#streams;
    const knowsAll = this.#directory.isComplete && this.#directory.unheard.length === 0;
    // Evict many streams at once, because a `Set` is slow to find its first entry after deletions.
    const goal = this.#limits.idle - (this.#limits.idle >> 6);
    for (const stream of idle) {
      if (idle.size <= goal) return;
      idle.delete(stream);
      if (stream.isKept) continue;
      this.#review(stream, knowsAll, giveUp);
      for (let i = 0; i < 2 && this.kept.size > 0; i++) {
        const next = this.kept.shift() as TopicStream;
        next.isKept = false;
        if (next.isOwn) this.keptOwn--;
        if (next.floor === next.head && !idle.has(next)) this.#review(next, knowsAll, giveUp);
      }
    }
  }

  #review(stream: TopicStream, knowsAll: boolean, giveUp: (stream: TopicStream) => void): void {
    if (stream.isOwn ? this.#publisherNeeds(stream, knowsAll) : this.#subscriberNeeds(stream)) {
      stream.isKept = true;
      if (stream.isOwn) this.keptOwn++;
      return this.kept.push(stream);
    }
    if (this.#grafts.has(stream.name.id)) giveUp(stream);
    this.#publishers.onForgotten(stream);
    this.#streams.forget(stream);
  }

  /**
   * Returns whether a publisher needs a stream. Streams with subscribers need no limit here,
   * because the directory already has an entry for each of them.
   */
  #publisherNeeds({ name: { topic } }: TopicStream, knowsAll: boolean): boolean {
    if (this.#directory.membersWith("topic", topic).length > 0) return true;
    return this.absentTopics.has(topic) || (!knowsAll && this.keptOwn < this.#limits.kept);
  }

  #subscriberNeeds(stream: TopicStream): boolean {
    const { isSubscribed, readyAt } = this.#streams.topicOf(stream);
    const share = (this.kept.size - this.keptOwn) / this.#limits.kept;
    if (!isSubscribed || share >= 1) return false;
    if (this.#grafts.has(stream.name.id) || this.#publishers.isLive(stream.name)) return true;
    // The last quarter of the limit is reserved for live publishers. History that was never
    // delivered is not kept, because each generation of processes would otherwise inherit the
    // streams of all earlier generations.
    return share < 0.75 && (stream.delivered > 0 || stream.floorAt >= readyAt);
  }
}
