/**
 * The hand-over of a publisher's streams, before the publisher closes a topic or shuts down.
 *
 * A session's acknowledgement does not prove that a subscriber has accepted a batch. The subscriber
 * may have declined it, dropped it because it followed a gap, or closed the topic before it
 * forwarded the batch. The publisher therefore sends a multicast down the tree of each stream in
 * which this can happen. A subscriber fetches the missing messages while the publisher is still
 * running, and acknowledges the multicast when it has the whole stream. Flow control uses the same
 * multicast.
 * @module
 */
import { LazyMap, NEVER, NO_PEER, OUTAGE_MS } from "../../../core/kernel/index.ts";
import type { DirectoryView, Instant, PeerId, Peers } from "../../../core/kernel/index.ts";
import { EVERY_ZONE, groupTree, AckedMulticasts } from "../../../core/multicast/index.ts";
import type { MulticastSource } from "../../../core/multicast/index.ts";
import type { StreamsHandedOver } from "./events.ts";
import type { Grafts } from "./grafts.ts";
import type { TopicSendQueues } from "./send-queues.ts";
import { batchAt, isRecent, isRelay, recentUntil, streamEndOf } from "./stream.ts";
import type { KeptBatch, TopicStream } from "./stream.ts";
import type { TopicStreams } from "./streams.ts";
import type { PubSubContext, StreamEnd } from "./wire.ts";

/**
 * A stream that has not grown for this time gets no multicast, because its gaps were filled long
 * ago. A node with many idle topics can therefore shut down immediately.
 */
const QUIET_STREAM_MS = OUTAGE_MS;

/** The multicasts that wait until this node has a stream up to a position. */
type AwaitedHeads = readonly (readonly [multicast: number, head: number])[];

interface Confirmation {
  /** The head that the multicast asks about. */
  readonly head: number;
  readonly patientUntil: number;
}

export class StreamHandOvers {
  readonly multicasts: AckedMulticasts<StreamEnd, never, PubSubContext>;
  readonly #streams: TopicStreams;
  readonly #grafts: Grafts;
  /** The waiting multicasts, by stream id. */
  private readonly awaited = new LazyMap<number, AwaitedHeads>();
  /** The number of multicasts in flight for each `handOver` command, by ticket. */
  private readonly tickets = new LazyMap<number, number>();
  /** The multicasts of `confirm`, by stream id. */
  private readonly confirming = new LazyMap<number, Confirmation>();

  constructor(
    streams: TopicStreams,
    grafts: Grafts,
    queues: TopicSendQueues,
    peers: Peers,
    directory: DirectoryView,
  ) {
    this.#grafts = grafts;
    this.#streams = streams;
    this.multicasts = new AckedMulticasts(peers, {
      graceMs: (peer, context) => {
        const isPaced = streams.get(queues.latestStreamOf(peer))?.isPaced !== false;
        const graceMs = queues.graceMs(peer, isPaced, context);
        const directMs = this.#directUntil(peer) - (context.effects.silentSince?.(peer) ?? NEVER);
        return directMs > (graceMs ?? 0) ? directMs : graceMs;
      },
      // A node forwards the multicast even if it has closed the topic.
      treeOf: ({ stream }) => {
        return groupTree(directory, "topic", stream.topic);
      },
      send: (peer, id, reach, goal, { effects }) => {
        effects.post(peer, { type: "streamMulticast", ...goal, id, reach });
      },
      ack: (peer, id, _findings, context) => {
        if (peer !== NO_PEER) context.effects.post(peer, { type: "streamAck", id });
        else if (id > 0) this.#countDown(id, context);
        else this.#onConfirmed(Math.abs(id));
      },
    });
  }

  /**
   * Starts a hand-over. `streamsHandedOver` is emitted when all responsive subscribers have these
   * streams.
   */
  begin(ticket: number, own: readonly TopicStream[], context: PubSubContext): void {
    const ends = own
      .filter((stream) => mayBeDeclined(stream, context.now) || mayHaveGap(stream, context.now))
      .map((stream) => streamEndOf(stream, context.now));
    this.tickets.set(ticket, ends.length + 1);
    const source = { peer: NO_PEER, id: ticket, reach: EVERY_ZONE };
    for (const end of ends) this.onMulticast(source, end, context);
    this.#countDown(ticket, context);
  }

  /**
   * Raises `confirmed` of a batch's stream to the current head, once all responsive subscribers
   * have reached that head.
   */
  confirm(batch: KeptBatch, context: PubSubContext): void {
    const { stream } = batch;
    const { id } = stream.name;
    if (this.confirming.has(id)) return;
    // Wait for a paused member, because it may still decline the batch. A stream with relays does
    // not wait, because a paused relay would block its subtree.
    const patientUntil = stream.feeds.some(isRelay) ? -Infinity : recentUntil(batch);
    this.confirming.set(id, { head: stream.head, patientUntil });
    // The stream id is negated to distinguish it from a ticket.
    const source = { peer: NO_PEER, id: -id, reach: EVERY_ZONE };
    this.onMulticast(source, streamEndOf(stream, context.now), context);
  }

  isConfirming({ name }: TopicStream): boolean {
    return this.confirming.has(name.id);
  }

  onMulticast(source: MulticastSource, end: StreamEnd, context: PubSubContext): void {
    const { id } = end.stream;
    const multicast = this.multicasts.begin(source, end, context);
    this.awaited.set(id, [...(this.awaited.get(id) ?? []), [multicast, end.head]]);
    this.review(id, context);
  }

  /**
   * Finishes the multicasts that no longer have to wait, because their stream has grown or is no
   * longer needed.
   */
  review(id: number, context: PubSubContext): void {
    const awaited = this.awaited.size === 0 ? undefined : this.awaited.get(id);
    if (awaited === undefined) return;
    const stream = this.#streams.get(id);
    const reached = stream !== undefined && this.#grafts.has(id) ? stream.head : Infinity;
    const rest = awaited.filter(([, head]) => head > reached);
    if (rest.length > 0) this.awaited.set(id, rest);
    else this.awaited.delete(id);
    for (const [multicast, head] of awaited)
      if (head <= reached) this.multicasts.finish(multicast, [], context);
  }

  reviewAll(context: PubSubContext): void {
    for (const id of this.awaited.keys()) this.review(id, context);
  }

  /** Returns until when the multicasts of `confirm` wait for a paused member. */
  #directUntil(peer: PeerId): number {
    let until = -Infinity;
    for (const [id, { patientUntil }] of this.confirming) {
      const isReceiver = this.#streams.get(id)?.feeds.some((feed) => feed.peer === peer);
      if (isReceiver === true) until = Math.max(until, patientUntil);
    }
    return until;
  }

  #onConfirmed(id: number): void {
    const stream = this.#streams.get(id);
    if (stream !== undefined) stream.confirmed = (this.confirming.get(id) as Confirmation).head;
    this.confirming.delete(id);
  }

  #countDown(ticket: number, { effects }: PubSubContext): void {
    const count = (this.tickets.get(ticket) as number) - 1;
    if (count > 0) return void this.tickets.set(ticket, count);
    this.tickets.delete(ticket);
    effects.notify<StreamsHandedOver>({ type: "streamsHandedOver", ticket });
  }
}

function mayHaveGap(stream: TopicStream, now: Instant): boolean {
  if (!stream.wasAnnounced && !stream.feeds.some(isRelay)) return false;
  return streamEndOf(stream, now).ageMs < QUIET_STREAM_MS;
}

/** Returns whether a subscriber has declined a batch, or its notice may still be in flight. */
function mayBeDeclined(stream: TopicStream, now: Instant): boolean {
  if (stream.declined > stream.confirmed) return true;
  const last = stream.head > stream.floor ? batchAt(stream, stream.head) : undefined;
  return last?.isHeld === true && isRecent(last, now);
}
