/**
 * Plumtree's lazy edges: peers that only get announcements of a stream's head, and graft if the
 * tree does not bring it.
 *
 *     the substitute of each relay      while the stream grows    takes over the part of a paused relay
 *     the next subscriber on the ring   when the stream pauses    makes all agree, also if the publisher has crashed while sending
 *
 * Where the publisher sends to each subscriber, they announce a stream to the next only when it is
 * gone. So the subscribers of a small topic need no connections among each other.
 * @module
 */
import { earlier, later, LazyMap, LazySet, NEVER } from "../../../core/kernel/index.ts";
import type { DirectoryView, Instant, PeerId } from "../../../core/kernel/index.ts";
import { feedOf } from "./eager-push.ts";
import type { EagerPush } from "./eager-push.ts";
import type { SilentRelays } from "./silent-relays.ts";
import { isRelay, runAt } from "./stream.ts";
import type { TopicStream } from "./stream.ts";
import type { TopicStreams } from "./streams.ts";
import type { PubSubContext } from "./wire.ts";

/**
 * A stream that has not grown between two checks has paused. A shorter time repairs sooner, and
 * announces more often.
 */
const CHECK_MS = 100;
/**
 * Checks after which a publisher's messages are announced even if more keep arriving. This gives
 * one announcement per second.
 */
const MAX_CHECKS = 10;

export interface LazyPushConfig {
  readonly announceEveryMs: number;
  readonly graftAfterMs: number;
}

export class LazyPush {
  readonly #streams: TopicStreams;
  readonly #directory: DirectoryView;
  readonly #eager: EagerPush;
  readonly #silent: SilentRelays;
  readonly #config: LazyPushConfig;
  /** Ids of streams that have grown since their last announcement to substitutes. */
  private readonly grown = new LazySet<number>();
  /** The same for successors, each with its head at the latest check. */
  private readonly watched = new LazyMap<number, { head: number; checks: number }>();
  private announceAt: Instant = NEVER;
  private checkAt: Instant = NEVER;

  constructor(
    streams: TopicStreams,
    eager: EagerPush,
    silent: SilentRelays,
    directory: DirectoryView,
    config: LazyPushConfig,
  ) {
    this.#directory = directory;
    this.#streams = streams;
    this.#eager = eager;
    this.#silent = silent;
    this.#config = config;
  }

  get deadline(): Instant {
    return earlier(this.announceAt, this.checkAt);
  }

  /** How long others wait for the tree to bring this stream. */
  waitOf({ askAfterMs }: TopicStream): number {
    return askAfterMs === 0 ? this.#config.graftAfterMs : askAfterMs;
  }

  /** The stream has grown, or has other edges. */
  note(stream: TopicStream, { now, effects }: PubSubContext): void {
    const { id } = stream.name;
    if (stream.feeds.some(isRelay)) {
      this.grown.add(id);
      if (this.announceAt === NEVER) this.announceAt = later(now, this.#config.announceEveryMs);
    }
    if (stream.isOwn || this.watched.has(id)) return;
    if (this.#streams.topicOf(stream).successor === undefined) return;
    this.watched.set(id, { head: -1, checks: 0 });
    // Keeps the link, so that the end of the publisher's process is noticed at once.
    const publisher = this.#directPublisher(stream);
    if (publisher !== undefined) effects.expect(publisher, true);
    if (this.checkAt === NEVER) this.checkAt = later(now, CHECK_MS);
  }

  toSubstitutes(stream: TopicStream, waitMs: number, context: PubSubContext): void {
    for (const feed of stream.feeds) if (isRelay(feed)) this.#silent.watch(feed.peer, context.now);
    for (const { peer } of this.#eager.substitutesOf(stream)) {
      this.#silent.watch(peer, context.now);
      if (feedOf(stream, peer) === undefined) this.#eager.announce(stream, peer, waitMs, context);
    }
  }

  toSuccessor(stream: TopicStream, waitMs: number, context: PubSubContext): void {
    const { successor } = this.#streams.topicOf(stream);
    if (successor === undefined || feedOf(stream, successor) !== undefined) return;
    this.#eager.announce(stream, successor, waitMs, context);
  }

  /** A process has ended, and may have sent its last messages only to some. */
  onPublisherGone(name: string, context: PubSubContext): void {
    for (const stream of this.#streams.all) {
      if (stream.name.origin === name) this.toSuccessor(stream, 1, context);
    }
  }

  timeout(context: PubSubContext): void {
    if (context.now >= this.checkAt) this.#check(context);
    if (context.now < this.announceAt) return;
    for (const id of this.grown) {
      const stream = this.#streams.get(id);
      if (stream !== undefined) this.toSubstitutes(stream, this.waitOf(stream), context);
    }
    this.grown.clear();
    this.announceAt = NEVER;
  }

  /** The publisher of a stream, if it lives and sends to all subscribers itself. */
  #directPublisher(stream: TopicStream): PeerId | undefined {
    const isDirect = stream.head > stream.floor && runAt(stream, stream.head).hops === 1;
    return isDirect && stream.treeReach === 0 && this.#streams.topicOf(stream).isFlat
      ? this.#directory.member(stream.name.origin)
      : undefined;
  }

  #check(context: PubSubContext): void {
    for (const [id, watched] of this.watched) {
      const stream = this.#streams.get(id);
      const hasPaused = stream?.head === watched.head;
      watched.head = stream?.head ?? 0;
      if (!hasPaused && ++watched.checks < MAX_CHECKS) continue;
      this.watched.delete(id);
      if (stream === undefined) continue;
      const publisher = this.#directPublisher(stream);
      if (publisher !== undefined) {
        context.effects.expect(publisher, false);
        continue;
      }
      // The pause counts as waiting.
      this.toSuccessor(
        stream,
        Math.max(1, this.waitOf(stream) - (hasPaused ? CHECK_MS : 0)),
        context,
      );
    }
    this.checkAt = this.watched.size === 0 ? NEVER : later(context.now, CHECK_MS);
  }
}
