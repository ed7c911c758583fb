/**
 * Plumtree's lazy edges: peers that are only told how far a stream has come, and graft if the tree does not bring it.
 *
 *     the substitute of each relay      while the stream grows    takes over the part of a relay that stands still
 *     the next subscriber on the ring   when the stream pauses    makes all agree, also if the publisher has crashed while sending
 *
 * @module
 */
import { earlier, later, NEVER } from "../kernel/index.ts";
import type { Instant } from "../kernel/index.ts";
import type { Feeds } from "./feeds.ts";
import { feedOf } from "./feeds.ts";
import type { TopicStream } from "./stream.ts";
import type { TopicStreams } from "./streams.ts";
import type { PubSubTurn } from "./turn.ts";

/** A stream that has not grown between two looks has paused. One that never does is announced at every tenth look. */
const LOOK_MS = 100;
const MOST_LOOKS = 10;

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
  readonly #feeds: Feeds;
  readonly #config: LazyPushConfig;
  /** Ids of streams that substitutes have not heard of. */
  readonly #grown = new Set<number>();
  /** The same for successors, each with its head at the latest look. */
  readonly #watched = new Map<number, { head: number; looks: number }>();
  #announceAt: Instant = NEVER;
  #lookAt: Instant = NEVER;

  constructor(streams: TopicStreams, feeds: Feeds, config: LazyPushConfig) {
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
  note(stream: TopicStream, now: Instant): void {
    const { id } = stream.name;
    if (stream.feeds.some(isRelay)) {
      this.#grown.add(id);
      if (this.#announceAt === NEVER) this.#announceAt = later(now, this.#config.announceEveryMs);
    }
    if (stream.isOwn || this.#watched.has(id)) return;
    if (this.#streams.topicOf(stream).successor === undefined) return;
    this.#watched.set(id, { head: -1, looks: 0 });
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

  #look(turn: PubSubTurn): void {
    for (const [id, watched] of this.#watched) {
      const stream = this.#streams.get(id);
      const hasPaused = stream?.head === watched.head;
      watched.head = stream?.head ?? 0;
      if (!hasPaused && ++watched.looks < MOST_LOOKS) continue;
      this.#watched.delete(id);
      if (stream === undefined) continue;
      // The pause counts as waiting.
      this.toSuccessor(stream, Math.max(1, this.waitOf(stream) - (hasPaused ? LOOK_MS : 0)), turn);
    }
    this.#lookAt = this.#watched.size === 0 ? NEVER : later(turn.now, LOOK_MS);
  }
}

function isRelay({ reach }: { readonly reach: number }): boolean {
  return reach > 0;
}
