/**
 * The topics and streams of a node, and the one log that they share: the oldest run of any stream
 * goes first.
 *
 * A stream whose runs are gone is remembered for longer. Its head keeps a message from coming
 * twice, and shows a returning subscriber what it has lost.
 * @module
 */
import { Fifo, NEVER } from "../../../core/kernel/index.ts";
import type { DirectoryView, Instant, PeerId } from "../../../core/kernel/index.ts";
import { MulticastTree } from "../../../core/multicast/index.ts";
import { newStream } from "./stream.ts";
import type { KeptRun, TopicStream } from "./stream.ts";
import type { GapEnd, StreamName } from "./wire.ts";

/**
 * Pairs of a topic and a publisher that a node remembers after their messages have left the log.
 * Beyond it, the oldest is forgotten.
 */
const MAX_IDLE_STREAMS = 16_384;
/** What a run costs in memory beside its payloads. An estimate. */
const RUN_OVERHEAD_BYTES = 256;

export interface LogLimits {
  readonly maxCount: number;
  readonly maxBytes: number;
}

export interface TopicRow {
  readonly name: string;
  isSubscribed: boolean;
  /** Since when a message that does not come is a loss; `NEVER` until the subscription is settled. */
  readyAt: Instant;
  /** Messages that are older may have been delivered, in a stream that is forgotten. */
  forgottenAt: number;
  /** The next subscriber on the ring, to which all streams were last announced. */
  successor: PeerId | undefined;
  /** Whether the subscribers are so few, and in one zone, that a publisher there sends to each. */
  isFlat: boolean;
  streams: Set<TopicStream> | undefined;
  own: TopicStream | undefined;
}

interface LogEntry {
  readonly stream: TopicStream;
  readonly position: number;
}

export class TopicStreams {
  readonly #directory: DirectoryView;
  readonly #limits: LogLimits;
  readonly #trees = new Map<string, MulticastTree>();
  private readonly rows = new Map<string, TopicRow>();
  private readonly streams = new Map<number, TopicStream>();
  /** Some entries are of runs that a gap has taken out already. */
  private readonly log = new Fifo<LogEntry>();
  /** Streams without runs, the oldest first. */
  private readonly idle = new Set<TopicStream>();
  private count = 0;
  private bytes = 0;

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

  topic(name: string): TopicRow | undefined {
    return this.rows.get(name);
  }

  topicOf({ name }: TopicStream): TopicRow {
    return this.rows.get(name.topic) as TopicRow;
  }

  get(id: number): TopicStream | undefined {
    return this.streams.get(id);
  }

  /** The tree over the other subscribers. */
  treeOf({ name }: TopicRow): MulticastTree {
    let tree = this.#trees.get(name);
    if (tree === undefined) {
      tree = new MulticastTree(this.#directory.membersWith("topic", name), this.#directory);
      this.#trees.set(name, tree);
    }
    return tree;
  }

  /** The subscribers of the topic, or their zones, have changed. */
  forgetTree(name: string): void {
    this.#trees.delete(name);
  }

  openTopic(name: string): TopicRow {
    const topic = this.rows.get(name) ?? {
      name,
      isSubscribed: false,
      readyAt: NEVER,
      forgottenAt: -Infinity,
      successor: undefined,
      isFlat: true,
      streams: undefined,
      own: undefined,
    };
    this.rows.set(name, topic);
    return topic;
  }

  /** Forgets a topic of which nothing is left. */
  tidy({ name, isSubscribed, streams }: TopicRow): void {
    if (isSubscribed || (streams?.size ?? 0) > 0) return;
    this.rows.delete(name);
    this.#trees.delete(name);
  }

  add(name: StreamName, isOwn: boolean): TopicStream {
    const stream = newStream(name, isOwn);
    const topic = this.openTopic(name.topic);
    this.streams.set(name.id, stream);
    (topic.streams ??= new Set()).add(stream);
    if (isOwn) topic.own = stream;
    this.idle.add(stream);
    return stream;
  }

  append(stream: TopicStream, run: KeptRun): void {
    if (stream.floor === stream.head) this.idle.delete(stream);
    stream.runs.push(run);
    stream.head += run.count;
    this.log.push({ stream, position: run.position });
    this.count += run.count;
    this.bytes += sizeOf(run);
  }

  /** Skips a gap. A log has no holes, so the runs before the gap are evicted too. */
  skip(stream: TopicStream, { position, number, ageMs }: GapEnd, now: Instant): void {
    while (stream.floor < stream.head) this.#dropFirst(stream);
    stream.head = stream.floor = position;
    stream.floorNumber = number;
    stream.floorAt = now - ageMs;
  }

  /** Keeps the limits. Call it when the latest runs have been sent. */
  trim(): void {
    const { maxCount, maxBytes } = this.#limits;
    for (let entry = this.log.first; entry !== undefined; entry = this.log.first) {
      const { stream, position } = entry;
      if (position > stream.floor) {
        const { count } = stream.runs[stream.firstRun] as KeptRun;
        if (this.count - count < maxCount && this.bytes <= maxBytes) break;
        this.#dropFirst(stream);
      }
      this.log.shift();
    }
    if (this.idle.size <= MAX_IDLE_STREAMS) return;
    // Many at once: a set is slow to find its first entry after deletions.
    for (const stream of this.idle) {
      if (this.idle.size <= MAX_IDLE_STREAMS - 256) return;
      this.#forget(stream);
    }
  }

  #dropFirst(stream: TopicStream): void {
    const run = stream.runs[stream.firstRun] as KeptRun;
    stream.runs[stream.firstRun++] = undefined;
    stream.floor += run.count;
    stream.floorNumber = run.number + run.count - 1;
    stream.floorAt = run.publishedAt;
    this.count -= run.count;
    this.bytes -= sizeOf(run);
    if (2 * stream.firstRun < stream.runs.length) return;
    stream.runs = stream.runs.slice(stream.firstRun);
    stream.firstRun = 0;
    if (stream.runs.length === 0) this.idle.add(stream);
  }

  #forget(stream: TopicStream): void {
    const topic = this.topicOf(stream);
    this.idle.delete(stream);
    this.streams.delete(stream.name.id);
    topic.streams?.delete(stream);
    if (topic.own === stream) topic.own = undefined;
    // A second copy of its last message would seem younger by its travel time. Allow one second.
    if (stream.head > 0) topic.forgottenAt = Math.max(topic.forgottenAt, stream.floorAt + 1000);
    this.tidy(topic);
  }
}

function sizeOf({ payloads }: KeptRun): number {
  return RUN_OVERHEAD_BYTES + (payloads?.length ?? 0);
}
