/**
 * What a subscriber knows about each publishing process, apart from its streams.
 *
 * A process numbers its messages across all topics. A single _watermark_, the highest number that
 * was delivered in any forgotten stream, therefore prevents duplicates in all forgotten streams of
 * that process.
 * @module
 */
import { LazyMap } from "../../../core/kernel/index.ts";
import type { DirectoryView, Instant } from "../../../core/kernel/index.ts";
import type { TopicOrigin } from "./events.ts";
import type { TopicStream } from "./stream.ts";

/**
 * The maximum number of publishing processes whose message streams a node has forgotten, and for
 * which it keeps a watermark. Beyond the limit, the oldest watermark is replaced by a time, and
 * messages from before that time are not delivered.
 */
const MAX_WATERMARKS = 16_384;

interface Watermark {
  readonly number: number;
  readonly publishedAt: number;
}

export class StreamPublishers {
  readonly #directory: DirectoryView;
  /** The latest epoch of each member that has published. */
  private readonly epochs = new LazyMap<string, number>();
  /** The watermark of each process. The watermark that was raised least recently comes first. */
  private readonly watermarks = new LazyMap<string, Watermark>();
  /** The latest publication time among all evicted watermarks. */
  private horizon = -Infinity;

  constructor(directory: DirectoryView) {
    this.#directory = directory;
  }

  isLive({ origin, epoch }: TopicOrigin): boolean {
    return this.#directory.member(origin) !== undefined && epoch >= (this.epochs.get(origin) ?? 0);
  }

  onGone(member: string): void {
    this.epochs.delete(member);
  }

  /** Registers a stream that is new to this node, or that this node had forgotten. */
  onAdded(stream: TopicStream): void {
    const { name } = stream;
    if (this.isLive(name)) this.epochs.set(name.origin, name.epoch);
    if (this.watermarks.size > 0) stream.watermark = this.watermarks.get(keyOf(name))?.number ?? 0;
  }

  onForgotten({ name, delivered, floorAt }: TopicStream): void {
    if (delivered === 0) return;
    const { watermarks } = this;
    const key = keyOf(name);
    if (delivered <= (watermarks.get(key)?.number ?? 0)) return;
    watermarks.delete(key);
    watermarks.set(key, { number: delivered, publishedAt: floorAt });
    if (watermarks.size <= MAX_WATERMARKS) return;
    const [oldest, { publishedAt }] = watermarks.entries().next().value as [string, Watermark];
    watermarks.delete(oldest);
    this.horizon = Math.max(this.horizon, publishedAt);
  }

  /** Whether this node may have delivered a message before it forgot the stream. */
  mayRepeat(stream: TopicStream, number: number, ageMs: number, now: Instant): boolean {
    // The age is doubled, because each hop understates it.
    return number <= stream.watermark || now - 2 * ageMs < this.horizon;
  }
}

function keyOf({ origin, epoch }: TopicOrigin): string {
  return `${epoch} ${origin}`;
}
