/**
 * The topics and streams of a node, and the single log that they share. The oldest batch of any
 * stream is evicted first. `flow-control.ts` can hold the node's own batches for longer, and
 * `retention.ts` decides how long a stream without batches is remembered.
 * @module
 */
import { Fifo, LazyMap, NEVER } from "../../../core/kernel/index.ts";
import type { DirectoryView, Instant, PeerId } from "../../../core/kernel/index.ts";
import { groupTree, MAX_DIRECT } from "../../../core/multicast/index.ts";
import type { MulticastTree } from "../../../core/multicast/index.ts";
import { HeldBatches } from "./held-batches.ts";
import type { LogLimits } from "./held-batches.ts";
import { BatchPool } from "./run-pool.ts";
import { isRecent, newStream, recentUntil, sizeOf } from "./stream.ts";
import type { KeptBatch, Batch, TopicStream } from "./stream.ts";
import type { GapEnd, PubSubContext, StreamName } from "./wire.ts";

export interface TopicRow {
  readonly name: string;
  isSubscribed: boolean;
  /**
   * A message that was published at or after this time counts as lost if it does not arrive. The
   * value is `NEVER` until the subscription is settled.
   */
  readyAt: Instant;
  /** Messages from before this time are not wanted. It is `-Infinity` with history. */
  since: number;
  /** The end of the latest pause of this process after which a subscription without history began. */
  resumedAt: number;
  /** The next subscriber on the ring, to which all streams were last announced. */
  successor: PeerId | undefined;
  /**
   * Whether the subscribers are so few, and all in one zone, that a publisher in that zone sends to
   * each of them directly.
   */
  isFlat: boolean;
  streams: Set<TopicStream> | undefined;
  own: TopicStream | undefined;
}

export interface BatchHolder {
  /**
   * Returns whether a batch that this node has published must stay available although the log is
   * full.
   */
  mustHold(batch: KeptBatch, context: PubSubContext): boolean;
}

export class TopicStreams {
  readonly #directory: DirectoryView;
  readonly #limits: LogLimits;
  readonly #trees = new LazyMap<string, MulticastTree>();
  private readonly rows = new Map<string, TopicRow>();
  private readonly streams = new Map<number, TopicStream>();
  private readonly pool = new BatchPool();
  /**
   * The batches of all streams, oldest first. The queue can include batches that `skip` has already
   * removed from their streams.
   */
  private readonly log = new Fifo<KeptBatch>();
  private count = 0;
  private bytes = 0;
  private readonly held = new HeldBatches();
  /**
   * The held batches that are no longer recent. They have their own queue, so that a subscriber on
   * a slow line does not block the topics that it does not read.
   */
  private readonly overdue = new HeldBatches();
  /** The streams that have recently lost their last batch, or never had a batch, oldest first. */
  readonly idle: Set<TopicStream> = new Set();

  constructor(directory: DirectoryView, limits: LogLimits) {
    this.#directory = directory;
    this.#limits = limits;
  }

  get topics(): Iterable<TopicRow> {
    return this.rows.values();
  }

  get all(): Iterable<TopicStream> {
    return this.streams.values();
  }

  /** The time at which `trim` may end `holdsTooMuch`. */
  get deadline(): Instant {
    return this.holdsTooMuch ? recentUntil(this.held.first as KeptBatch) : NEVER;
  }

  /** Whether the recent held batches would fill a second log. */
  get holdsTooMuch(): boolean {
    return this.#fillsLog(this.held.count, this.held.bytes);
  }

  /** Whether the recent held batches would fill a second and a third log. */
  get holdsTwoLogs(): boolean {
    return this.#fillsLog(this.held.count / 2, this.held.bytes / 2);
  }

  /** Whether all held batches would fill a second log, and this stream has overdue batches. */
  holdsTooMuchOf(stream: TopicStream): boolean {
    const { held, overdue } = this;
    if (stream.overdue === 0) return false;
    return this.#fillsLog(held.count + overdue.count, held.bytes + overdue.bytes);
  }

  /**
   * Returns whether a batch of this size stays in the log while several more batches of that size
   * arrive.
   */
  keepsForLong(bytes: number): boolean {
    return 4 * bytes <= this.#limits.maxBytes;
  }

  topic(name: string): TopicRow | undefined {
    return this.rows.get(name);
  }

  topicOf({ name }: TopicStream): TopicRow {
    return this.rows.get(name.topic) as TopicRow;
  }

  get(id: number): TopicStream | undefined {
    return this.streams.get(id);
  }

  /** Returns the multicast tree over the other subscribers of a topic. */
  treeOf({ name }: TopicRow): MulticastTree {
    let tree = this.#trees.get(name);
    if (tree === undefined) {
      tree = groupTree(this.#directory, "topic", name);
      this.#trees.set(name, tree);
    }
    return tree;
  }

  /** Discards the cached tree of a topic, because its subscribers or their zones have changed. */
  forgetTree(name: string): void {
    this.#trees.delete(name);
  }

  openTopic(name: string): TopicRow {
    const topic = this.rows.get(name) ?? {
      name,
      isSubscribed: false,
      readyAt: NEVER,
      since: -Infinity,
      resumedAt: -Infinity,
      successor: undefined,
      isFlat: true,
      streams: undefined,
      own: undefined,
    };
    this.rows.set(name, topic);
    return topic;
  }

  /** Forgets a topic if this node neither subscribes to it nor has any of its streams. */
  tidy({ name, isSubscribed, streams }: TopicRow): void {
    if (isSubscribed || (streams?.size ?? 0) > 0) return;
    this.rows.delete(name);
    this.#trees.delete(name);
  }

  add(name: StreamName, isOwn: boolean): TopicStream {
    const topic = this.openTopic(name.topic);
    // All streams of a topic share one copy of its name.
    const { id, origin, epoch } = name;
    const stream = newStream({ id, topic: topic.name, origin, epoch }, isOwn);
    this.streams.set(id, stream);
    (topic.streams ??= new Set()).add(stream);
    if (isOwn) topic.own = stream;
    this.idle.add(stream);
    return stream;
  }

  append(stream: TopicStream, batch: Batch): void {
    if (stream.floor === stream.head) this.idle.delete(stream);
    const kept = this.pool.keep(stream, batch);
    stream.batches.push(kept);
    stream.head += batch.count;
    stream.bytes += sizeOf(kept);
    this.log.push(kept);
    this.count += batch.count;
    this.bytes += sizeOf(kept);
  }

  /**
   * Skips a gap. The batches before the gap are evicted too, because the log of a stream cannot
   * have holes.
   */
  skip(stream: TopicStream, { position, number, ageMs }: GapEnd, now: Instant): void {
    while (stream.floor < stream.head) {
      const batch = this.#dropFirst(stream);
      this.count -= batch.count;
      this.bytes -= sizeOf(batch);
    }
    stream.head = stream.floor = position;
    stream.floorNumber = number;
    stream.floorAt = now - ageMs;
  }

  /** Enforces the limits of the log. Call this after the latest batches have been sent. */
  trim(holder: BatchHolder, context: PubSubContext): void {
    const { maxCount, maxBytes } = this.#limits;
    for (let batch = this.log.first; batch !== undefined; batch = this.log.first) {
      if (batch.position > batch.stream.floor) {
        if (this.count - batch.count < maxCount && this.bytes <= maxBytes) break;
        this.#evict(batch, holder, context);
      }
      this.log.shift();
      if (batch.position <= batch.stream.floor) this.pool.recycle(batch);
    }
    const { held, overdue } = this;
    for (let batch = overdue.first; batch !== undefined; batch = overdue.first) {
      if (overdue.fits(this.#limits) && holder.mustHold(batch, context)) break;
      overdue.shift();
      batch.stream.overdue--;
      this.pool.recycle(this.#dropFirst(batch.stream));
    }
    for (let batch = held.first; batch !== undefined; batch = held.first) {
      const { stream } = batch;
      const isNeeded =
        stream.overdue > 0 || (held.fits(this.#limits) && holder.mustHold(batch, context));
      if (isNeeded && isRecent(batch, context.now) && held.fits(this.#limits)) break;
      held.shift();
      if (isNeeded) {
        overdue.push(batch);
        stream.overdue++;
      } else this.pool.recycle(this.#dropFirst(stream));
    }
  }

  /** Forgets a stream that has no batches. */
  forget(stream: TopicStream): void {
    const topic = this.topicOf(stream);
    this.streams.delete(stream.name.id);
    topic.streams?.delete(stream);
    if (topic.own === stream) topic.own = undefined;
    this.tidy(topic);
  }

  #fillsLog(count: number, bytes: number): boolean {
    return count > 0 && (count >= this.#limits.maxCount || bytes >= this.#limits.maxBytes);
  }

  #evict(batch: KeptBatch, holder: BatchHolder, context: PubSubContext): void {
    const { stream, position, count } = batch;
    const bytes = sizeOf(batch);
    this.count -= count;
    this.bytes -= bytes;
    // A stream cannot have holes, so a batch that follows a held batch is held too.
    const isHeld = stream.isOwn && (position > stream.floor + 1 || holder.mustHold(batch, context));
    if (isHeld) this.held.push(batch);
    else this.#dropFirst(stream);
  }

  #dropFirst(stream: TopicStream): KeptBatch {
    const batch = stream.batches[stream.firstBatch] as KeptBatch;
    stream.batches[stream.firstBatch++] = undefined;
    stream.floor += batch.count;
    stream.bytes -= sizeOf(batch);
    stream.floorNumber = batch.number + batch.count - 1;
    stream.floorAt = batch.publishedAt;
    this.pool.release(batch);
    if (2 * stream.firstBatch < stream.batches.length) return batch;
    stream.batches = stream.batches.slice(stream.firstBatch);
    stream.firstBatch = 0;
    if (stream.batches.length === 0) this.idle.add(stream);
    return batch;
  }
}

/**
 * Returns whether the other subscribers are so few, and all in this node's zone, that a publisher
 * sends to each of them directly.
 */
export function isFlatGroup(subscribers: readonly PeerId[], directory: DirectoryView): boolean {
  return (
    subscribers.length < MAX_DIRECT &&
    subscribers.every((peer) => directory.zoneOf(peer) === directory.zone)
  );
}
