/**
 * Plumtree's eager edges: the peers to which this node sends the messages of a stream. Each peer
 * has its own position in the log.
 *
 * New messages, retransmissions and history are all sent over these edges, as fast as the session
 * accepts them. The initial edges are the branches of the multicast tree, so the first message does
 * not have to be flooded. A graft adds an edge, and a prune removes a grafted edge.
 * @module
 */
import type { Instant, PeerId } from "../../../core/kernel/index.ts";
import { EVERY_ZONE } from "../../../core/multicast/index.ts";
import type { Branch } from "../../../core/multicast/index.ts";
import type { TopicSendQueues } from "./send-queues.ts";
import type { SilentRelays } from "./silent-relays.ts";
import { ageOf, isRelay, payloadsOf, batchAt, streamEndOf } from "./stream.ts";
import type { KeptBatch, StreamFeed, TopicStream } from "./stream.ts";
import type { TopicStreams } from "./streams.ts";
import { notKept } from "./wire.ts";
import type { PubSubContext, BatchMessage, DelayedHead } from "./wire.ts";

/**
 * The largest hop count of a message. Further hops do not increase the count, because the field on
 * the wire has 16 bits.
 */
const MAX_HOPS = 0xffff;

export class EagerPush {
  readonly #streams: TopicStreams;
  readonly #queues: TopicSendQueues;
  readonly #silent: SilentRelays;
  /** A counter that increases whenever the set of members to avoid as relays changes. */
  private version = 0;

  constructor(streams: TopicStreams, queues: TopicSendQueues, silent: SilentRelays) {
    this.#silent = silent;
    this.#streams = streams;
    this.#queues = queues;
  }

  /** Returns this node's children in the multicast tree of a stream. */
  branchesOf(stream: TopicStream): readonly Branch[] {
    const reach = stream.isOwn ? EVERY_ZONE : Math.max(stream.treeReach, stream.graftReach);
    if (reach === 0) return [];
    const tree = this.#streams.treeOf(this.#streams.topicOf(stream));
    return tree.branches(reach, (peer) => this.#silent.has(peer));
  }

  /**
   * Marks the edges of all streams as outdated, because the set of members to avoid as relays has
   * changed.
   */
  invalidate(): void {
    this.version++;
  }

  /**
   * Recomputes the edges of a stream if they are outdated. Call this before appending a batch,
   * because the batch carries the new reach to each receiver.
   */
  refresh(stream: TopicStream, context: PubSubContext): void {
    if (stream.feedsVersion === this.version || !stream.feeds.some(isRelay)) return;
    this.reshape(stream, stream.head + 1, context);
  }

  /**
   * Returns the substitute of each relay: the member that takes over the relay's subtree if the
   * relay does not forward.
   */
  substitutesOf(stream: TopicStream): Branch[] {
    const tree = this.#streams.treeOf(this.#streams.topicOf(stream));
    const relays = this.branchesOf(stream).filter(isRelay);
    return relays.flatMap((branch) => tree.substitute(branch) ?? []);
  }

  /**
   * Recomputes the edges of a stream after the subscribers or this node's reach have changed.
   * @param from the position at which new edges start
   * @param isSubscriber returns whether the grafted edge to a peer is kept
   * @returns the edges that are new, or whose reach has changed
   */
  reshape(
    stream: TopicStream,
    from: number,
    context: PubSubContext,
    isSubscriber: (peer: PeerId) => boolean = () => true,
  ): StreamFeed[] {
    const changed: StreamFeed[] = [];
    const feeds = this.branchesOf(stream).map(({ peer, reach }) => {
      const known = feedOf(stream, peer);
      if (known?.isTree === true && known.reach === reach) return known;
      const { next = from, isOffered = false } = known ?? {};
      const feed = { peer, next, reach, isTree: true, isOffered };
      changed.push(feed);
      return feed;
    });
    for (const feed of stream.feeds) {
      const stays = !feed.isTree && isSubscriber(feed.peer);
      if (stays && !feeds.some(({ peer }) => peer === feed.peer)) feeds.push(feed);
    }
    this.replaceFeeds(stream, feeds, context);
    stream.feedsVersion = this.version;
    return changed;
  }

  /**
   * Replaces the edges of a stream. A peer that loses its edge while batches are queued for it is
   * notified, so that it asks another source.
   */
  replaceFeeds(stream: TopicStream, feeds: StreamFeed[], { effects }: PubSubContext): void {
    const { feeds: before, head, name } = stream;
    stream.feeds = feeds;
    stream.substitutesToldAt = -Infinity;
    for (const { peer, next } of before) {
      if (next > head || feedOf(stream, peer) !== undefined) continue;
      if (this.#queues.isWaiting(peer, name.id)) effects.post(peer, notKept(name.id));
    }
  }

  /**
   * Sends each peer the batches that it lacks, as long as its session has capacity. Peers that get
   * the same message share one encoding of it.
   */
  pump(stream: TopicStream, context: PubSubContext, ignoresCapacity = false): void {
    let latest: BatchMessage | undefined;
    for (const feed of stream.feeds)
      latest = this.#send(stream, feed, context, ignoresCapacity, latest);
  }

  /**
   * Announces the batch at `position` instead of sending it, if it `isLate` and the receiver may
   * have fetched it elsewhere. A receiver with data in flight still gets the batch, because it
   * would not graft again. An edge carries only announcements from then on, until its receiver
   * grafts.
   */
  offer(stream: TopicStream, position: number, isLate: boolean, context: PubSubContext): void {
    for (const feed of stream.feeds) {
      if (feed.next !== position) continue;
      feed.isOffered ||= isLate && !this.#queues.hasDataInFlight(feed.peer, context);
      if (!feed.isOffered) continue;
      feed.next = stream.head + 1;
      this.announce(stream, feed.peer, 0, context);
    }
  }

  /** Sends a peer its pending batches, and then announces the head of the stream. */
  announce(
    stream: TopicStream,
    peer: PeerId,
    waitMs: number,
    context: PubSubContext,
    delayed?: readonly DelayedHead[],
  ): void {
    const feed = feedOf(stream, peer);
    if (feed !== undefined) this.#send(stream, feed, context, false, undefined);
    if (stream.head === 0) return;
    stream.wasAnnounced = true;
    if (!this.#queues.hasCapacity(peer, stream.name.id)) return;
    const { isTree = false, reach = 0 } = feed ?? {};
    const end = streamEndOf(stream, context.now);
    const wait = feed === undefined ? waitMs : 0;
    const have = { type: "have", ...end, waitMs: wait, isTree, reach, delayed } as const;
    this.#queues.post(peer, have, 0, context);
  }

  onGraft(stream: TopicStream, peer: PeerId, position: number, context: PubSubContext): void {
    let feed = feedOf(stream, peer);
    if (feed === undefined) {
      const reach = this.substitutesOf(stream).find((one) => one.peer === peer)?.reach ?? 0;
      feed = { peer, next: position, reach, isTree: false, isOffered: false };
      stream.feeds.push(feed);
    }
    feed.next = Math.max(1, position);
    feed.isOffered = false;
    this.#send(stream, feed, context, false, undefined);
  }

  /** Removes a grafted edge. A tree edge stays, but carries only announcements until a graft. */
  onPrune(stream: TopicStream, peer: PeerId): void {
    const pruned = feedOf(stream, peer);
    if (pruned?.isTree === true && !stream.isOwn) {
      pruned.isOffered = true;
      pruned.next = stream.head + 1;
    }
    stream.feeds = stream.feeds.filter((feed) => feed.isTree || feed.peer !== peer);
  }

  /** Announces the pending batches of an edge instead of sending them to a peer that is full. */
  onDeclined(stream: TopicStream, peer: PeerId, context: PubSubContext): void {
    const feed = feedOf(stream, peer);
    if (feed === undefined || feed.next > stream.head) return;
    feed.next = stream.head + 1;
    this.announce(stream, peer, 0, context);
  }

  /**
   * Sends the pending batches of one edge. Returns the last batch message that was sent, or
   * `shared` if none was sent.
   */
  #send(
    stream: TopicStream,
    feed: StreamFeed,
    context: PubSubContext,
    ignoresCapacity: boolean,
    shared: BatchMessage | undefined,
  ): BatchMessage | undefined {
    const queues = this.#queues;
    const { peer, reach, isTree } = feed;
    let message = shared;
    while (feed.next <= stream.head) {
      const mayOverdraw = ignoresCapacity && queues.stateOf(peer) !== "free";
      if (!queues.hasCapacity(peer, stream.name.id) && !mayOverdraw) break;
      if (feed.next <= stream.floor) {
        const { name, floor: position, floorNumber: number } = stream;
        const ageMs = ageOf(stream.floorAt, context.now);
        queues.post(peer, { type: "gone", stream: name, position, number, ageMs }, 0, context);
        feed.next = position + 1;
        continue;
      }
      const batch = batchAt(stream, feed.next);
      if (
        message?.position !== batch.position ||
        message.reach !== reach ||
        message.isTree !== isTree
      ) {
        message = messageOf(stream, batch, feed, context.now);
      }
      queues.post(peer, message, batch.length + (batch.trace?.length ?? 0), context);
      feed.next = batch.position + batch.count;
    }
    return message;
  }
}

export function feedOf({ feeds }: TopicStream, peer: PeerId): StreamFeed | undefined {
  return feeds.find((feed) => feed.peer === peer);
}

function messageOf(
  stream: TopicStream,
  batch: KeptBatch,
  feed: StreamFeed,
  now: Instant,
): BatchMessage {
  return {
    type: "run",
    stream: stream.name,
    position: batch.position,
    count: batch.count,
    number: batch.number,
    ageMs: ageOf(batch.publishedAt, now, batch.cameAt),
    hops: Math.min(batch.hops + 1, MAX_HOPS),
    askAfterMs: stream.askAfterMs,
    isTree: feed.isTree,
    reach: feed.reach,
    payloads: payloadsOf(batch),
    trace: batch.trace,
    isUnpaced: stream.isPaced ? undefined : true,
    isHeld: batch.isHeld || undefined,
  };
}
