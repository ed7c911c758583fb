/**
 * Finds where each stream starts for a subscription without history.
 *
 * Invariant: a batch is withheld from the application for good only if its age proves that it is
 * older than the subscription. The age of a batch omits the time that the batch has waited in a
 * connection, so the subscriber holds the first batches that appear new, and asks for a fresh age:
 *
 *     startQuery ──▶ (relays) ──▶ publisher    which is the last position that is older than this?
 *     ◀── startAnswer                          that position, and its age
 *
 * The query travels back along the stream's path, so it needs no new connection. Without an answer,
 * the held batches are delivered, because they may be new.
 *
 * A further subscription asks again only if it begins after a pause of this process, because the
 * query delays the earlier subscriptions. These still need the old batches, which therefore pass with
 * their corrected age.
 * @see docs/protocols/publish-subscribe.md#subscriptions-without-history
 * @module
 */
import { CONVERGENCE_MS, later, LazyMap, NEVER, NO_PEER } from "../../../core/kernel/index.ts";
import type { DirectoryView, Instant, PeerId, Peers } from "../../../core/kernel/index.ts";
import type { BatchReceived } from "./events.ts";
import { lastOlderThan } from "./stream.ts";
import type { StreamStart, TopicStream } from "./stream.ts";
import type { TopicRow, TopicStreams } from "./streams.ts";
import { MAX_QUERY_RELAYS } from "./wire.ts";
import type { PubSubContext, StartAnswer, StartQuery } from "./wire.ts";

const FIRST_RELEASE = 10;
/**
 * The time before a subscription whose messages may pass, which allows for the round trip of a
 * query. With the 750 ms by which `ageOf` understates, it makes the second of the manual.
 */
const SLACK_MS = 250;
const MAX_QUERIES = 4;
const MAX_RELAYED = 16_384;
/** The batches that a node holds in total. Beyond the limit, it stops waiting for an answer. */
const MAX_HELD_BYTES: number = 16 << 20;
const BATCH_BYTES = 256;

interface HeldBatch {
  readonly position: number;
  readonly cameAt: Instant;
  readonly event: BatchReceived;
}

interface Doubt {
  readonly since: number;
  readonly asked: PeerId;
  readonly until: Instant;
  readonly batches: HeldBatch[];
  queries: number;
  slackMs: number;
  /** The age in the latest query, which identifies its answer. */
  olderThanMs: number;
}

interface RelayedQuery {
  readonly query: StartQuery;
  readonly peer: PeerId;
  readonly source: PeerId;
}

export class StreamStarts {
  readonly #streams: TopicStreams;
  readonly #peers: Peers;
  readonly #directory: DirectoryView;
  /** The streams that wait for an answer, by id, the oldest first. */
  private readonly doubts = new LazyMap<number, Doubt>();
  /** The queries that wait for the answer of this node's source, the oldest first. */
  private readonly relayed = new LazyMap<string, RelayedQuery>();
  private heldBytes = 0;
  /** Whether batches that were sent for an earlier subscription can be in flight. */
  private hasUnsubscribed = false;

  constructor(streams: TopicStreams, peers: Peers, directory: DirectoryView) {
    this.#streams = streams;
    this.#peers = peers;
    this.#directory = directory;
  }

  get deadline(): Instant {
    return this.doubts.size === 0 ? NEVER : (this.doubts.values().next().value as Doubt).until;
  }

  /** Delivers, holds or discards a batch that was just accepted from the stream's `source`. */
  deliver(
    stream: TopicStream,
    position: number,
    event: BatchReceived,
    topic: TopicRow,
    context: PubSubContext,
  ): void {
    const { now, effects } = context;
    const since = latestStartOf(topic);
    if (since === -Infinity) return effects.notify(event);
    const {
      start,
      name: { id },
    } = stream;
    let doubt = this.doubts.size === 0 ? undefined : this.doubts.get(id);
    if (doubt === undefined) {
      if (start !== undefined && position < start.position) {
        const ageMs = Math.max(event.ageMs, Math.ceil(now - start.publishedAt));
        return now - ageMs < topic.since
          ? undefined
          : effects.notify<BatchReceived>({ ...event, ageMs });
      }
      if (start?.since === since) return effects.notify(event);
      const publishedAt = now - event.ageMs;
      if (publishedAt < since) return publishedAt < topic.since ? undefined : effects.notify(event);
      // A publisher sends to a first subscription only after that subscription has begun.
      const isFirst = !this.hasUnsubscribed && since === topic.since;
      const isNew = isFirst && event.hops === 1 && event.ageMs <= SLACK_MS;
      if (isNew || !this.#knowsQueries(stream.source)) {
        stream.start = allNew(since);
        return effects.notify(event);
      }
      const until = later(now, CONVERGENCE_MS);
      const asked = stream.source;
      doubt = { since, asked, until, batches: [], queries: 0, slackMs: SLACK_MS, olderThanMs: 0 };
      this.doubts.set(id, doubt);
      this.#ask(id, doubt, context);
    }
    doubt.batches.push({ position, cameAt: now, event });
    this.heldBytes += BATCH_BYTES + event.payloads.length;
    if (this.heldBytes > MAX_HELD_BYTES) this.release(id, context);
  }

  /** Passes a query towards the publisher, or answers it if this node is the nearest to it. */
  onQuery(query: StartQuery, peer: PeerId, context: PubSubContext): void {
    const source = this.#streams.get(query.id)?.source ?? NO_PEER;
    const path = [...query.path, this.#peers.nameOf(peer)];
    const name = this.#knowsQueries(source) ? this.#peers.nameOf(source) : "";
    const isOnward = !path.includes(name) && path.length <= MAX_QUERY_RELAYS;
    if (!isOnward || this.#directory.member(name) !== source) {
      return this.#answer(query, peer, context);
    }
    const { relayed } = this;
    relayed.set(keyOf({ ...query, path }), { query, peer, source });
    if (relayed.size > MAX_RELAYED) relayed.delete(relayed.keys().next().value as string);
    context.effects.post(source, { ...query, path });
  }

  onAnswer(answer: StartAnswer, context: PubSubContext): void {
    const { id, path, olderThanMs, position, ageMs } = answer;
    if (path.length > 0) {
      const { peer = NO_PEER } = this.relayed.get(keyOf(answer)) ?? {};
      this.relayed.delete(keyOf(answer));
      if (this.#peers.has(peer)) context.effects.post(peer, { ...answer, path: path.slice(0, -1) });
      return;
    }
    const doubt = this.doubts.get(id);
    if (doubt?.olderThanMs !== olderThanMs) return;
    const isAllNew = position < (doubt.batches[0] as HeldBatch).position;
    const { since } = doubt;
    const publishedAt = context.now - ageMs;
    if (isAllNew || publishedAt < since)
      return this.release(id, context, { since, position: position + 1, publishedAt });
    // The round trip took longer than the slack, so the position may be a new message.
    doubt.slackMs *= 2;
    this.#ask(id, doubt, context);
  }

  /**
   * Answers the relayed queries that were lost with a session. This node's own queries are
   * repeated, unless the peer is gone.
   */
  onSessionLost(peer: PeerId, isGone: boolean, context: PubSubContext): void {
    for (const [key, relayed] of this.relayed) {
      if (relayed.source !== peer) continue;
      this.relayed.delete(key);
      if (this.#peers.has(relayed.peer)) this.#answer(relayed.query, relayed.peer, context);
    }
    for (const [id, doubt] of this.doubts) {
      if (doubt.asked !== peer) continue;
      if (isGone) this.release(id, context);
      else this.#ask(id, doubt, context);
    }
  }

  onUnsubscribed(topic: string, streams: Iterable<TopicStream>): void {
    this.hasUnsubscribed = true;
    for (const stream of streams) stream.start = undefined;
    for (const [id, { batches }] of this.doubts)
      if (batches[0]?.event.topic === topic) this.#take(id);
  }

  timeout(context: PubSubContext): void {
    for (const [id, { until }] of this.doubts) if (context.now >= until) this.release(id, context);
  }

  /** Ends the wait of a stream, and delivers its held batches. Without `start`, all count as new. */
  release(id: number, context: PubSubContext, start?: StreamStart): void {
    if (!this.doubts.has(id)) return;
    const stream = this.#streams.get(id);
    const topic = stream && this.#streams.topicOf(stream);
    if (stream && topic) stream.start = start ?? allNew(latestStartOf(topic));
    for (const { position, cameAt, event } of this.#take(id)) {
      const aged = { ...event, ageMs: event.ageMs + Math.floor(context.now - cameAt) };
      if (stream && topic) this.deliver(stream, position, aged, topic, context);
      else if (position >= (start?.position ?? 0)) context.effects.notify<BatchReceived>(aged);
    }
  }

  #take(id: number): HeldBatch[] {
    const { batches } = this.doubts.get(id) as Doubt;
    this.doubts.delete(id);
    for (const { event } of batches) this.heldBytes -= BATCH_BYTES + event.payloads.length;
    return batches;
  }

  #ask(id: number, doubt: Doubt, context: PubSubContext): void {
    if (doubt.queries++ === MAX_QUERIES) return this.release(id, context);
    const olderThanMs = Math.ceil(context.now - doubt.since) + doubt.slackMs;
    doubt.olderThanMs = olderThanMs;
    context.effects.post(doubt.asked, { type: "startQuery", id, olderThanMs, path: [] });
  }

  #answer(query: StartQuery, peer: PeerId, { now, effects }: PubSubContext): void {
    const stream = this.#streams.get(query.id);
    const { position = 0, ageMs = 0 } =
      (stream && lastOlderThan(stream, query.olderThanMs, now)) ?? {};
    effects.post(peer, { ...query, type: "startAnswer", position, ageMs });
  }

  #knowsQueries(peer: PeerId): boolean {
    return this.#peers.has(peer) && this.#peers.releaseOf(peer) >= FIRST_RELEASE;
  }
}

function latestStartOf({ since, resumedAt }: TopicRow): number {
  return Math.max(since, resumedAt);
}

function allNew(since: number): StreamStart {
  return { since, position: 0, publishedAt: -Infinity };
}

function keyOf({ id, olderThanMs, path }: StartQuery | StartAnswer): string {
  return JSON.stringify([id, olderThanMs, path]);
}
