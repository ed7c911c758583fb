/**
 * Plumtree's lazy edges: peers that only get announcements of a stream's head, and that graft if
 * the tree does not deliver the messages. There are two kinds:
 *
 * - The substitute of each relay gets announcements while the stream grows, so that it can take
 *   over the subtree of a paused relay.
 * - The next subscriber on the ring (the successor) gets an announcement when the stream pauses, so
 *   that all subscribers get the same messages even if the publisher has crashed while sending.
 *
 * An announcement to a substitute is due every `announceEveryMs`, but starts only a wait. A steady,
 * light stream therefore sends several of them in one message, before the first wait would end, and says
 * how long ago each was due. The substitute grafts as early as with separate announcements.
 *
 * If the publisher sends to each subscriber directly, a subscriber announces the stream to its
 * successor only when the publisher is gone. The subscribers of a small topic therefore need no
 * connections to each other.
 * @module
 */
import {
  Deadlines,
  earlier,
  later,
  LazyMap,
  NEVER,
  RESPONSE_MS,
} from "../../../core/kernel/index.ts";
import type { DirectoryView, Instant, PeerId, Peers } from "../../../core/kernel/index.ts";
import { feedOf } from "./eager-push.ts";
import type { EagerPush } from "./eager-push.ts";
import type { SilentRelays } from "./silent-relays.ts";
import { isOwnLineSlow } from "./slow-lines.ts";
import { grewAt, isRelay, batchAt } from "./stream.ts";
import type { TopicStream } from "./stream.ts";
import type { TopicStreams } from "./streams.ts";
import { MAX_DELAYED_HEADS } from "./wire.ts";
import type { DelayedHead, HaveMessage, PubSubContext } from "./wire.ts";

/**
 * Announcements to the successor are sent at ticks, so that they share frames. A stream that has not
 * grown between two ticks counts as paused. A shorter tick repairs losses sooner, but sends more
 * announcements.
 */
const TICK_MS = 100;
/** A stream that keeps growing is announced after this many ticks, which is once a second. */
const MAX_WATCH_TICKS = 10;
/** The first release that takes combined announcements. */
const FIRST_RELEASE = 10;
/** An announcement costs little beside a larger batch. */
const LIGHT_BATCH_BYTES = 2048;

interface DueHead {
  head: number;
  readonly dueAt: Instant;
}

interface Watch {
  head: number;
  /** The tick at which the stream counts as paused, unless it grows. */
  pausedTick: number;
  readonly lastTick: number;
}

export interface LazyPushConfig {
  readonly announceEveryMs: number;
  readonly graftAfterMs: number;
}

export class LazyPush {
  readonly #streams: TopicStreams;
  readonly #directory: DirectoryView;
  readonly #eager: EagerPush;
  readonly #silent: SilentRelays;
  readonly #peers: Peers;
  readonly #config: LazyPushConfig;
  /** The streams that have grown since they were last announced to substitutes, by id. */
  private readonly grown = new LazyMap<number, DueHead[]>();
  /** The streams that have grown since they were last announced to the successor, by id. */
  private readonly watched = new LazyMap<number, Watch>();
  private readonly watchEnds = new Deadlines<number>();
  private ticksSince = 0 as Instant;
  /** When the announcements of the latest batches are due. */
  private dueAt = -Infinity as Instant;
  /** When the announcements of all streams are sent, so that they share frames. */
  private announceAt: Instant = NEVER;

  constructor(
    streams: TopicStreams,
    eager: EagerPush,
    silent: SilentRelays,
    directory: DirectoryView,
    peers: Peers,
    config: LazyPushConfig,
  ) {
    this.#directory = directory;
    this.#peers = peers;
    this.#streams = streams;
    this.#eager = eager;
    this.#silent = silent;
    this.#config = config;
  }

  get deadline(): Instant {
    return earlier(this.announceAt, this.watchEnds.next);
  }

  /** Returns how long other nodes wait for the tree to deliver this stream before they graft. */
  waitOf({ askAfterMs }: TopicStream): number {
    return askAfterMs === 0 ? this.#config.graftAfterMs : askAfterMs;
  }

  /** Schedules the announcements of a stream that has grown or whose edges have changed. */
  note(stream: TopicStream, context: PubSubContext): void {
    if (stream.feeds.some(isRelay)) this.#schedule(stream, context.now);
    if (!stream.isOwn) this.#watch(stream, context);
  }

  toSubstitutes(
    stream: TopicStream,
    waitMs: number,
    context: PubSubContext,
    delayed?: readonly DelayedHead[],
  ): void {
    const since = later(context.now, -(delayed?.[0]?.delayMs ?? 0));
    for (const feed of stream.feeds) if (isRelay(feed)) this.#silent.watch(feed.peer, since);
    stream.substitutesToldAt = context.now;
    for (const { peer } of this.#eager.substitutesOf(stream)) {
      this.#silent.watch(peer, since);
      if (feedOf(stream, peer) !== undefined) continue;
      const combines = this.#peers.has(peer) && this.#peers.releaseOf(peer) >= FIRST_RELEASE;
      if (!combines) stream.substitutesToldAt = -Infinity;
      this.#eager.announce(stream, peer, waitMs, context, combines ? delayed : undefined);
    }
  }

  toSuccessor(stream: TopicStream, waitMs: number, context: PubSubContext): void {
    const { successor } = this.#streams.topicOf(stream);
    if (successor === undefined || feedOf(stream, successor) !== undefined) return;
    this.#eager.announce(stream, successor, waitMs, context);
  }

  /**
   * Announces the streams of a process that has exited, because its last messages may have reached
   * only some subscribers.
   */
  onPublisherGone(name: string, context: PubSubContext): void {
    for (const stream of this.#streams.all) {
      if (stream.name.origin === name) this.toSuccessor(stream, 1, context);
    }
  }

  timeout(context: PubSubContext): void {
    this.#endWatches(context);
    if (context.now < this.announceAt) return;
    for (const [id, heads] of this.grown) {
      const stream = this.#streams.get(id);
      // On a slow uplink, postpone the announcement. It would overtake the batches, and the
      // substitute would request a second copy.
      if (stream !== undefined && isOwnLineSlow(stream, context)) {
        heads.length = 0;
        stream.substitutesToldAt = -Infinity;
        continue;
      }
      this.grown.delete(id);
      if (stream === undefined) continue;
      this.toSubstitutes(stream, this.waitOf(stream), context, delayedAt(heads, this.announceAt));
    }
    const { announceEveryMs } = this.#config;
    this.announceAt = this.grown.size === 0 ? NEVER : later(context.now, announceEveryMs);
  }

  #schedule(stream: TopicStream, now: Instant): void {
    const { announceEveryMs } = this.#config;
    if (now >= this.dueAt) this.dueAt = later(now, announceEveryMs);
    const { dueAt } = this;
    const { head, name } = stream;
    let heads = this.grown.get(name.id);
    if (heads === undefined) this.grown.set(name.id, (heads = []));
    const last = heads.at(-1);
    if (last?.dueAt === dueAt) last.head = head;
    else if (heads.length < MAX_DELAYED_HEADS) heads.push({ head, dueAt });
    // The first announcement is not delayed, because it may have to open a connection.
    const isSteady = now - stream.substitutesToldAt < RESPONSE_MS && isLight(stream);
    const maxDelayMs = Math.min(this.waitOf(stream), (MAX_DELAYED_HEADS - 1) * announceEveryMs);
    this.announceAt = earlier(this.announceAt, later(dueAt, isSteady ? maxDelayMs : 0));
  }

  /**
   * Returns the publisher of a stream, if the publisher is alive and sends to all subscribers
   * directly.
   */
  #directPublisher(stream: TopicStream): PeerId | undefined {
    const isDirect = stream.head > stream.floor && batchAt(stream, stream.head).hops === 1;
    return isDirect && stream.treeReach === 0 && this.#streams.topicOf(stream).isFlat
      ? this.#directory.member(stream.name.origin)
      : undefined;
  }

  /** Postpones the announcement to the successor until the stream has paused for a whole tick. */
  #watch(stream: TopicStream, { now, effects }: PubSubContext): void {
    const { head, name } = stream;
    let watch = this.watched.get(name.id);
    if (watch?.head === head) return;
    if (this.watched.size === 0) this.ticksSince = now;
    const nextTick = Math.floor((now - this.ticksSince) / TICK_MS) + 1;
    if (watch === undefined) {
      if (this.#streams.topicOf(stream).successor === undefined) return;
      watch = { head, pausedTick: 0, lastTick: nextTick + MAX_WATCH_TICKS - 1 };
      this.watched.set(name.id, watch);
      // Keep the link to the publisher open, so that the exit of its process is noticed immediately.
      const publisher = this.#directPublisher(stream);
      if (publisher !== undefined) effects.expect(publisher, true);
    }
    watch.head = head;
    if (watch.pausedTick === nextTick + 1) return;
    watch.pausedTick = nextTick + 1;
    const tick = Math.min(watch.pausedTick, watch.lastTick);
    this.watchEnds.set(name.id, later(this.ticksSince, tick * TICK_MS));
  }

  #endWatches(context: PubSubContext): void {
    for (let id; (id = this.watchEnds.takeDue(context.now)) !== undefined;) {
      const { pausedTick, lastTick } = this.watched.get(id) as Watch;
      const stream = this.#streams.get(id);
      this.watched.delete(id);
      if (stream === undefined) continue;
      const publisher = this.#directPublisher(stream);
      if (publisher !== undefined) {
        context.effects.expect(publisher, false);
        continue;
      }
      // The length of the pause is deducted from the time that the successor waits.
      const pausedMs = pausedTick <= lastTick ? TICK_MS : 0;
      this.toSuccessor(stream, Math.max(1, this.waitOf(stream) - pausedMs), context);
    }
  }
}

/**
 * Returns the part of a combined announcement's wait that has passed. The wait began when the first
 * missing message was due to be announced, and began again with each batch.
 */
export function waitedFor(stream: TopicStream, { delayed }: HaveMessage, now: Instant): number {
  const missing = delayed?.find(({ head }) => head > stream.head);
  return missing === undefined ? 0 : Math.min(missing.delayMs, now - grewAt(stream));
}

/**
 * Returns whether the latest batch is small, and was sent on every edge. Otherwise a line may be
 * slow, and a substitute needs early announcements to observe the progress of the tree.
 */
function isLight(stream: TopicStream): boolean {
  const { head, floor, feeds } = stream;
  const isSmall = head > floor && batchAt(stream, head).length <= LIGHT_BATCH_BYTES;
  return isSmall && feeds.every(({ next }) => next > head);
}

/**
 * Returns the announcements that were due before the planned time of sending. A late timer adds no
 * delay, because the batches may have been as late.
 */
function delayedAt(heads: readonly DueHead[], at: Instant): DelayedHead[] | undefined {
  const due = heads.filter(({ dueAt }) => at - dueAt >= 1);
  if (due.length === 0) return undefined;
  return due.map(({ head, dueAt }) => ({ head, delayMs: Math.round(at - dueAt) }));
}
