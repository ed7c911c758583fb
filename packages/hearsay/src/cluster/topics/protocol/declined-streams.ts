/**
 * Limits the backlog of a full reader. The subscriber declines batches, and fetches them later like
 * any other gap.
 *
 * Invariant: a stream is paused only for a batch that a live publisher still holds (`isHeld`), so
 * that the batch can be fetched later. The stream stays in `queues` until it is resumed. All other
 * batches are accepted even if a reader is full, because the readers that keep up would otherwise
 * lose them too.
 *
 *     received ── a reader is full ──▶ declined ── the reader has room ──▶ grafted
 *
 * @see docs/protocols/publish-subscribe.md#declined-batches
 * @module
 */
import { LazyMap, LazySet } from "../../../core/kernel/index.ts";
import type { DirectoryView, Instant, PeerId } from "../../../core/kernel/index.ts";
import type { ReadersBehind } from "../../../gossip/topic/protocol/pace.ts";
import type { Grafts } from "./grafts.ts";
import type { StreamPublishers } from "./publishers.ts";
import type { TopicStream } from "./stream.ts";
import type { TopicStreams } from "./streams.ts";
import type { BatchMessage, PubSubContext } from "./wire.ts";

/**
 * The number of declined streams that a subscriber fetches together while its reader is still
 * behind. More streams would overfill the reader, and their batches would be declined again.
 */
const MAX_RESUMED_STREAMS = 16;

export class DeclinedStreams {
  readonly #streams: TopicStreams;
  readonly #grafts: Grafts;
  readonly #publishers: StreamPublishers;
  readonly #directory: DirectoryView;
  /** The topics that have a full reader on this node. */
  private readonly full = new LazySet<string>();
  /** The ids of each topic's declined streams, in the order in which they are fetched. */
  private readonly queues = new LazyMap<string, Set<number>>();

  constructor(
    streams: TopicStreams,
    grafts: Grafts,
    publishers: StreamPublishers,
    directory: DirectoryView,
  ) {
    this.#streams = streams;
    this.#grafts = grafts;
    this.#publishers = publishers;
    this.#directory = directory;
  }

  /** Whether a new batch is declined. The batches of a paused stream wait for it to resume. */
  declines(stream: TopicStream, { isHeld }: BatchMessage): boolean {
    if (this.full.size === 0 && this.queues.size === 0) return false;
    const { id, topic } = stream.name;
    if (!this.#publishers.isLive(stream.name)) return false;
    return (isHeld === true && this.full.has(topic)) || this.queues.get(topic)?.has(id) === true;
  }

  /** Pauses a stream whose gap includes a declined batch, and tells its sender and its publisher. */
  decline(stream: TopicStream, sender: PeerId, context: PubSubContext): void {
    const { id, topic, origin } = stream.name;
    this.queues.set(topic, (this.queues.get(topic) ?? new Set()).add(id));
    for (const peer of new Set([sender, this.#directory.member(origin) as PeerId])) {
      context.effects.post(peer, { type: "streamDeclined", id });
    }
    this.#grafts.pause(stream, context);
  }

  /** Resumes as many streams as the readers have room for, and those without a live publisher. */
  onReaders(topic: string, behind: ReadersBehind, isFull: boolean, now: Instant): void {
    if (isFull) this.full.add(topic);
    else this.full.delete(topic);
    let room = isFull ? 0 : behind === "none" ? Infinity : MAX_RESUMED_STREAMS;
    for (const id of this.queues.get(topic) ?? []) {
      const stream = this.#streams.get(id);
      const hasLivePublisher = stream !== undefined && this.#publishers.isLive(stream.name);
      if (!hasLivePublisher || room-- > 0) this.#resume(topic, id, now);
    }
  }

  #resume(topic: string, id: number, now: Instant): void {
    const queue = this.queues.get(topic);
    if (queue?.delete(id) !== true) return;
    if (queue.size === 0) this.queues.delete(topic);
    this.#grafts.resume(id, now);
  }
}
