/**
 * Plumtree's lazy edges: peers that are only told how far a stream has come, and graft if the tree does not bring it.
 *
 *     the substitute of each relay      while the stream grows    takes over the part of a relay that stands still
 *     the next subscriber on the ring   when the stream pauses    makes all agree, also if the publisher has crashed while sending
 *
 * One that gets a stream directly from its publisher tells the next only when the publisher is gone. So the subscribers of a small
 * topic need no connections among each other.
 * @module
 */
import { earlier, later, NEVER } from "../kernel/index.ts";
import type { DirectoryView, Instant, PeerId } from "../kernel/index.ts";
import type { Feeds } from "./feeds.ts";
import { feedOf } from "./feeds.ts";
import { runAt } from "./stream.ts";
import type { TopicStream } from "./stream.ts";
import type { TopicStreams } from "./streams.ts";
import type { PubSubTurn } from "./turn.ts";

/** A stream that has not grown between two looks has paused. One that never does is announced at every tenth look. */
const LOOK_MS = 100;
/** Looks at a stream that keeps growing. Then it is announced all the same. */
const MAX_LOOKS = 10;

export interface LazyPushConfig {
  readonly announceEveryMs: number;
  readonly graftAfterMs: number;
}

export interface SavedLazyPush {
  readonly grown: readonly number[];
  readonly watched: readonly (readonly [id: number, head: number, looks: number])[];
  readonly times: readonly [announceAt: Instant, lookAt: Instant];
}

export class LazyPush {
  readonly #streams: TopicStreams;
  readonly #directory: DirectoryView;
  readonly #feeds: Feeds;
  readonly #config: LazyPushConfig;
  /** Ids of streams that substitutes have not heard of. */
  readonly #grown = new Set<number>();
  /** The same for successors, each with its head at the latest look. */
  readonly #watched = new Map<number, { head: number; looks: number }>();
  #announceAt: Instant = NEVER;
  #lookAt: Instant = NEVER;

  constructor(
    streams: TopicStreams,
    feeds: Feeds,
    directory: DirectoryView,
    config: LazyPushConfig,
  ) {
    this.#directory = directory;
    this.#streams = streams;
    this.#feeds = feeds;
    this.#config = config;
  }

  get deadline(): Instant {
    return earlier(this.#announceAt, this.#lookAt);
  }

  /** How long others wait for the tree to bring this stream. */
  waitOf({ askAfterMs }: TopicStream): number {
    return askAfterMs === 0 ? this.#config.graftAfterMs : askAfterMs;
  }

  /** The stream has grown, or has other edges. */
  note(stream: TopicStream, { now, effects }: PubSubTurn): void {
    const { id } = stream.name;
    if (stream.feeds.some(isRelay)) {
      this.#grown.add(id);
      if (this.#announceAt === NEVER) this.#announceAt = later(now, this.#config.announceEveryMs);
    }
    if (stream.isOwn || this.#watched.has(id)) return;
    if (this.#streams.topicOf(stream).successor === undefined) return;
    this.#watched.set(id, { head: -1, looks: 0 });
    // So the end of its process is noticed at once.
    const publisher = this.#directPublisher(stream);
    if (publisher !== undefined) effects.expect(publisher, true);
    if (this.#lookAt === NEVER) this.#lookAt = later(now, LOOK_MS);
  }

  toSubstitutes(stream: TopicStream, waitMs: number, turn: PubSubTurn): void {
    for (const { peer } of this.#feeds.substitutesOf(stream)) {
      if (feedOf(stream, peer) === undefined) this.#feeds.tell(stream, peer, waitMs, turn);
    }
  }

  toSuccessor(stream: TopicStream, waitMs: number, turn: PubSubTurn): void {
    const { successor } = this.#streams.topicOf(stream);
    if (successor === undefined || feedOf(stream, successor) !== undefined) return;
    this.#feeds.tell(stream, successor, waitMs, turn);
  }

  /** A process has ended, and may have sent its last messages only to some. */
  onPublisherGone(name: string, turn: PubSubTurn): void {
    for (const stream of this.#streams.all) {
      if (stream.name.origin === name) this.toSuccessor(stream, 1, turn);
    }
  }

  timeout(turn: PubSubTurn): void {
    if (turn.now >= this.#lookAt) this.#look(turn);
    if (turn.now < this.#announceAt) return;
    for (const id of this.#grown) {
      const stream = this.#streams.get(id);
      if (stream !== undefined) this.toSubstitutes(stream, this.waitOf(stream), turn);
    }
    this.#grown.clear();
    this.#announceAt = NEVER;
  }

  save(): SavedLazyPush {
    return {
      grown: [...this.#grown],
      watched: Array.from(this.#watched, ([id, { head, looks }]) => [id, head, looks]),
      times: [this.#announceAt, this.#lookAt],
    };
  }

  restore({ grown, watched, times }: SavedLazyPush): void {
    for (const id of grown) this.#grown.add(id);
    for (const [id, head, looks] of watched) this.#watched.set(id, { head, looks });
    [this.#announceAt, this.#lookAt] = times;
  }

  /** The publisher of a stream, if it lives and sends to all subscribers itself. */
  #directPublisher(stream: TopicStream): PeerId | undefined {
    const isDirect = stream.head > stream.floor && runAt(stream, stream.head).hops === 1;
    return isDirect && stream.treeReach === 0
      ? this.#directory.member(stream.name.origin)
      : undefined;
  }

  #look(turn: PubSubTurn): void {
    for (const [id, watched] of this.#watched) {
      const stream = this.#streams.get(id);
      const hasPaused = stream?.head === watched.head;
      watched.head = stream?.head ?? 0;
      if (!hasPaused && ++watched.looks < MAX_LOOKS) continue;
      this.#watched.delete(id);
      if (stream === undefined) continue;
      const publisher = this.#directPublisher(stream);
      if (publisher !== undefined) {
        turn.effects.expect(publisher, false);
        continue;
      }
      // The pause counts as waiting.
      this.toSuccessor(stream, Math.max(1, this.waitOf(stream) - (hasPaused ? LOOK_MS : 0)), turn);
    }
    this.#lookAt = this.#watched.size === 0 ? NEVER : later(turn.now, LOOK_MS);
  }
}

function isRelay({ reach }: { readonly reach: number }): boolean {
  return reach > 0;
}
