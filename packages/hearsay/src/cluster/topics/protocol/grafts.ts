/**
 * Tracks the gaps in streams, and chooses the node that is asked to fill each gap (Plumtree's
 * graft).
 *
 *     announced ── the tree delivers nothing in time ──▶ graft a source
 *     graft ────── no answer, or not in its log ───────▶ graft the next source, the publisher last
 *
 * Invariant: each gap has a timer unless it is paused, so a gap is retried until it is filled or
 * given up. The last source is asked repeatedly, because a source can drop a request without the
 * subscriber noticing.
 *
 * A subscriber whose source has evicted the messages asks the publisher next, if the stream is
 * paced. Only the publisher holds messages beyond its log, and any other source would only send the
 * messages that follow the gap.
 *
 * When every source has answered that it lacks the first missing messages, the source that lacks
 * the fewest is asked again, and the messages that it lacks are given up. When a gap has lost all
 * of its sources, other subscribers are asked. The whole gap is given up if they lack the messages
 * too, and no new source announces the stream in time.
 * @module
 */
import {
  CONVERGENCE_MS,
  Deadlines,
  earlier,
  later,
  LazyMap,
  NEVER,
  NO_PEER,
  OUTAGE_MS,
  RESPONSE_MS,
  ROUND_TRIP_MS,
  SilenceTimer,
} from "../../../core/kernel/index.ts";
import type { DirectoryView, Instant, PeerId, Peers } from "../../../core/kernel/index.ts";
import { MAX_DIRECT } from "../../../core/multicast/index.ts";
import type { TopicStream } from "./stream.ts";
import type { TopicStreams } from "./streams.ts";
import { BATCH_MESSAGE } from "./wire.ts";
import type { GapEnd, PubSubContext, StreamHead } from "./wire.ts";

/**
 * A source that has sent nothing for this time is skipped, if there is another source. The time is
 * long enough to open a connection between continents.
 */
const NEXT_SOURCE_MS = RESPONSE_MS;
/**
 * A request is repeated once the doubling interval between its checks has reached this time. That
 * is the third check, and each check waits for the batches that are arriving, so an answer that is
 * merely queued on a slow line is rarely sent twice.
 */
const REPEAT_MS = 4 * NEXT_SOURCE_MS;
/**
 * The maximum number of nodes other than the publisher from which a node can request a publisher's
 * missing messages. A further node replaces the node that is furthest behind. The publisher remains
 * the last resort.
 */
const MAX_STREAM_SOURCES = 4;
/**
 * How long a gap without sources waits for a new source after its publisher has exited. The time
 * allows the announcement of another subscriber to travel around the ring.
 */
const PUBLISHER_ENDED_MS = CONVERGENCE_MS;
/**
 * How long a gap without sources waits for a new source if its publisher may only be partitioned. A
 * short partition then loses no messages, and the loss of a machine is still reported.
 */
const PUBLISHER_UNREACHABLE_MS = OUTAGE_MS;

interface Source {
  readonly peer: PeerId;
  /**
   * The last position that the source is known to have reached. `floor` is the last position that
   * the source has reported as gone from its log.
   */
  readonly head: number;
  readonly floor: number;
  /** Whether the source was skipped because it did not answer in time. */
  readonly isLate: boolean;
}

interface Gap {
  /**
   * The highest position that was announced. `number` and `publishedAt` describe the message at
   * that position.
   */
  head: number;
  number: number;
  publishedAt: number;
  /** The highest position that is known to be older than the subscription. */
  history: number;
  waitMs: number;
  /**
   * `silence` tracks how long a batch takes to arrive. No source is asked before `patientUntil`.
   */
  readonly silence: SilenceTimer;
  patientUntil: number;
  /** The nodes that are ahead of this one, in the order in which they are asked. */
  sources: readonly Source[];
  /** The source that was asked and has not completed its answer, or `NO_PEER`. */
  asked: PeerId;
  /** The next check of the pending request, and the interval that ends with that check. */
  checkAt: Instant;
  checkMs: number;
  /** The time at which the publisher was asked for the messages that it holds, or `NEVER`. */
  heldSince: Instant;
  /**
   * The time at which a pending request was last cancelled. Its answer may still be in flight for
   * one round trip.
   */
  prunedAt: number;
  /** The time at which `sources` became empty. */
  sourcelessAt: Instant;
  /** The time at which the next request was first postponed. */
  postponedAt: Instant;
  /**
   * Whether the next request does not wait for arriving batches. With the pace `fastest`, batches
   * from a slow relay must not delay the graft onto a faster source.
   */
  isUrgent: boolean;
  /** Whether no source is asked, because this node has declined the missing batches. */
  isPaused: boolean;
  hasPublisherEnded: boolean;
  /**
   * Whether subscribers that had not announced the stream were asked since the stream last
   * advanced.
   */
  hasAskedAround: boolean;
}

export class Grafts {
  readonly #streams: TopicStreams;
  readonly #peers: Peers;
  readonly #directory: DirectoryView;
  private readonly gaps = new LazyMap<number, Gap>();
  private readonly timers = new Deadlines<number>();

  constructor(streams: TopicStreams, peers: Peers, directory: DirectoryView) {
    this.#streams = streams;
    this.#peers = peers;
    this.#directory = directory;
  }

  get deadline(): Instant {
    return this.timers.next;
  }

  /** Whether the stream with this id has a gap. */
  has(id: number): boolean {
    return this.gaps.has(id);
  }

  /**
   * Records that `peer` has the stream up to `head`. The peer is asked for the missing messages
   * after `waitMs`, unless the stream advances in the meantime.
   */
  onAnnounced(
    stream: TopicStream,
    { head, number, ageMs }: StreamHead,
    peer: PeerId,
    waitMs: number,
    now: Instant,
    waitedMs = 0,
  ): void {
    if (head <= stream.head) return;
    const { id } = stream.name;
    const gap = this.gaps.get(id) ?? newGap(waitMs);
    this.gaps.set(id, gap);
    const publishedAt = now - ageMs;
    if (head > gap.head) Object.assign(gap, { head, number, publishedAt });
    if (publishedAt < this.#streams.topicOf(stream).readyAt) {
      gap.history = Math.max(gap.history, head);
    }
    const known = sourceOf(gap, peer);
    const floor = known?.floor ?? 0;
    const source = { peer, head: Math.max(head, known?.head ?? 0), floor, isLate: false };
    const others = gap.sources.filter((other) => other !== known);
    // A source with a wait of 0 is asked first, because it is this node's parent or knows that the
    // tree is broken.
    gap.sources = waitMs === 0 ? [source, ...others] : [...others, source];
    if (others.length >= MAX_STREAM_SOURCES) this.#dropSpare(gap, peer);
    gap.sourcelessAt = NEVER;
    if (peer === gap.asked) return;
    gap.isUrgent ||= !stream.isPaced && waitMs === 0 && gap.asked === NO_PEER;
    const delayMs = Math.max(0, waitMs - waitedMs, gap.prunedAt + ROUND_TRIP_MS - now);
    this.#checkWithin(id, gap.asked === NO_PEER ? delayMs : NEXT_SOURCE_MS, now);
  }

  /**
   * Returns the position up to which a stream has been received or is known to be history. Missing
   * history does not count as a loss.
   */
  historyOf({ name, head }: TopicStream): number {
    return Math.max(head, this.gaps.get(name.id)?.history ?? 0);
  }

  /** Returns whether a stream's gap is being filled with the messages that its publisher holds. */
  readsHeld(id: number): boolean {
    const gap = this.gaps.size === 0 ? undefined : this.gaps.get(id);
    return gap !== undefined && readsHeld(gap);
  }

  /** Returns the end of a stream's gap. The stream must have a gap. */
  endOf(id: number, now: Instant): GapEnd {
    const { head: position, number, publishedAt } = this.gaps.get(id) as Gap;
    return { position, number, ageMs: now - publishedAt };
  }

  /**
   * Updates the gap of a stream after the head of the stream has advanced.
   * @param transferMs the time that the batch took to arrive. On a slow line, a second source would
   * only share the line with the first.
   */
  onProgress({ name: { id }, head }: TopicStream, now: Instant, transferMs = 0): void {
    const gap = this.gaps.size === 0 ? undefined : this.gaps.get(id);
    if (gap === undefined) return;
    if (head >= gap.head) return this.forget(id);
    for (const source of gap.sources) if (source.head <= head) dropSource(gap, source.peer);
    gap.sourcelessAt = gap.postponedAt = NEVER;
    gap.hasAskedAround = false;
    restartChecks(gap, now);
    gap.silence.onProgress(transferMs);
    gap.patientUntil = now + gap.silence.limitMs(0);
    this.timers.set(id, later(now, gap.asked === NO_PEER ? gap.waitMs : NEXT_SOURCE_MS));
  }

  /**
   * Records that a source lacks the messages up to `position`. Returns whether these messages must
   * be given up, because no other source has more of them.
   */
  onLacking(stream: TopicStream, peer: PeerId, end: GapEnd, context: PubSubContext): boolean {
    const { position, number, ageMs } = end;
    this.onAnnounced(stream, { head: position, number, ageMs }, peer, 0, context.now);
    const gap = this.gaps.get(stream.name.id) as Gap;
    const known = sourceOf(gap, peer) as Source;
    const wasKnown = known.floor > stream.head;
    updateSource(gap, peer, { floor: position });
    if (gap.asked !== peer && gap.asked !== NO_PEER) return false;
    // The source was chosen because it lacks the fewest messages. Do not ask the other sources
    // again, because their logs may evict messages just as fast.
    if (wasKnown && gap.asked === peer) return true;
    gap.asked = NO_PEER;
    const holder = this.#holderOf(stream, gap);
    const next = holder ?? this.#nextSource(stream, gap);
    gap.isUrgent = false;
    if (next === peer) gap.asked = peer;
    else this.#ask(stream, gap, next, context);
    gap.heldSince = holder === undefined ? NEVER : context.now;
    return next === peer;
  }

  /**
   * Removes a peer as a source of the stream with the id `only`, or of all streams if `only` is
   * omitted.
   */
  onSourceLost(peer: PeerId, now: Instant, only?: number): void {
    for (const id of only === undefined ? this.gaps.keys() : [only]) {
      const gap = this.gaps.get(id);
      if (gap === undefined || sourceOf(gap, peer) === undefined) continue;
      const wasAsked = gap.asked === peer;
      dropSource(gap, peer);
      const hasUnasked = gap.sources.some(({ floor }) => floor === 0);
      this.#checkWithin(id, wasAsked && hasUnasked ? 0 : NEXT_SOURCE_MS, now);
    }
  }

  /**
   * Handles a process that has exited or left. The peer remains a source and is asked again,
   * because it may still answer, or may have restarted as a new process that has the stream.
   */
  onEnded(peer: PeerId, now: Instant): void {
    if (!this.#peers.has(peer)) return;
    const name = this.#peers.nameOf(peer);
    for (const [id, gap] of this.gaps) {
      const isPublisher = this.#streams.get(id)?.name.origin === name;
      gap.hasPublisherEnded ||= isPublisher;
      if (!isPublisher && gap.asked !== peer) continue;
      if (gap.asked === peer) gap.asked = NO_PEER;
      this.#checkWithin(id, NEXT_SOURCE_MS, now);
    }
  }

  /** Removes the grafted edge of a stream, if the stream has one. */
  prune(stream: TopicStream, { now, effects }: PubSubContext): void {
    const { grafted, name } = stream;
    if (grafted === NO_PEER) return;
    if (this.#peers.has(grafted)) effects.post(grafted, { type: "pruneStream", id: name.id });
    stream.grafted = NO_PEER;
    const gap = this.gaps.get(name.id);
    if (gap?.asked !== grafted) return;
    // The answer to the pending request may never arrive after the prune, and no further message is
    // certain to follow, so schedule a check.
    gap.asked = NO_PEER;
    gap.prunedAt = now;
    this.#checkWithin(name.id, NEXT_SOURCE_MS, now);
  }

  /** Stops filling the gap of a stream until `resume`. The stream must have a gap. */
  pause(stream: TopicStream, context: PubSubContext): void {
    const gap = this.gaps.get(stream.name.id) as Gap;
    this.prune(stream, context);
    gap.asked = NO_PEER;
    gap.isPaused = true;
  }

  resume(id: number, now: Instant): void {
    const gap = this.gaps.get(id);
    if (gap === undefined) return;
    gap.isPaused = false;
    this.#checkWithin(id, 0, now);
  }

  forget(id: number): void {
    this.gaps.delete(id);
    this.timers.delete(id);
  }

  /** Returns the gaps that must be given up. */
  timeout(context: PubSubContext): [TopicStream, GapEnd][] {
    const lost: [TopicStream, GapEnd][] = [];
    for (let id; (id = this.timers.takeDue(context.now)) !== undefined;) {
      const stream = this.#streams.get(id);
      const gap = this.gaps.get(id) as Gap;
      if (stream === undefined) this.forget(id);
      else if (gap.isPaused) continue;
      else if (postpones(gap, context)) this.timers.set(id, later(context.now, ROUND_TRIP_MS));
      else if (awaitsHeld(gap, context)) {
        this.#awaitAnswer(stream, gap, context);
        this.#checkWithin(id, ROUND_TRIP_MS, context.now);
      } else if (!this.#askNext(stream, gap, context))
        lost.push([stream, this.endOf(id, context.now)]);
    }
    return lost;
  }

  #checkWithin(id: number, ms: number, now: Instant): void {
    if (later(now, ms) < this.timers.get(id)) this.timers.set(id, later(now, ms));
  }

  /**
   * Forgets the source with the lowest head. A source that lacks the start of the gap is kept,
   * because it would otherwise be asked again.
   */
  #dropSpare(gap: Gap, newest: PeerId): void {
    const redundant = gap.sources.filter(({ peer, floor }) => {
      return peer !== newest && peer !== gap.asked && floor === 0;
    });
    const [dropped] = redundant.toSorted((a, b) => a.head - b.head);
    if (dropped !== undefined) dropSource(gap, dropped.peer);
  }

  /**
   * Returns whether the peer is a member. This node is notified only when a member exits, not when
   * any other peer does.
   */
  #isMember(peer: PeerId): boolean {
    return this.#peers.has(peer) && this.#directory.member(this.#peers.nameOf(peer)) === peer;
  }

  /** Asks the next source. Returns `false` if the gap has had no source for too long. */
  #askNext(stream: TopicStream, gap: Gap, context: PubSubContext): boolean {
    if (this.#isMember(gap.asked)) updateSource(gap, gap.asked, { isLate: true });
    else dropSource(gap, gap.asked);
    gap.sources = gap.sources.filter(({ peer }) => this.#peers.has(peer));
    if (gap.sources.length === 0 && this.#publisherOf(stream, gap) === undefined) {
      this.#askAround(stream, gap);
    }
    if (gap.sources.length === 0) {
      gap.sourcelessAt = earlier(gap.sourcelessAt, context.now);
      const waitMs = gap.hasPublisherEnded ? PUBLISHER_ENDED_MS : PUBLISHER_UNREACHABLE_MS;
      const giveUpAt = later(gap.sourcelessAt, waitMs);
      if (context.now >= giveUpAt) return false;
      this.timers.set(stream.name.id, giveUpAt);
    }
    const next = this.#nextSource(stream, gap);
    if (next !== NO_PEER) this.#ask(stream, gap, next, context);
    else if (gap.asked !== NO_PEER) this.#awaitAnswer(stream, gap, context);
    return true;
  }

  /** Keeps waiting for the source that was asked, and repeats the request at doubling intervals. */
  #awaitAnswer(stream: TopicStream, gap: Gap, context: PubSubContext): void {
    const { now, effects } = context;
    if (now >= gap.checkAt) {
      // A stalled session may still have the request, and delivers it or reports its own end.
      const isStalled = now - (effects.silentSince?.(gap.asked) ?? NEVER) >= NEXT_SOURCE_MS;
      if (!isStalled && gap.checkMs >= REPEAT_MS) request(stream, gap.asked, context);
      if (!isStalled) gap.checkMs *= 2;
      gap.checkAt = later(now, gap.checkMs);
    }
    this.timers.set(stream.name.id, gap.checkAt);
  }

  #publisherOf({ name }: TopicStream, gap: Gap): PeerId | undefined {
    return gap.hasPublisherEnded ? undefined : this.#directory.member(name.origin);
  }

  /** Returns the publisher, if it may hold the start of the gap and has not been late. */
  #holderOf(stream: TopicStream, gap: Gap): PeerId | undefined {
    const publisher = stream.isPaced ? this.#publisherOf(stream, gap) : undefined;
    const { floor = 0, isLate = false } = sourceOf(gap, publisher ?? NO_PEER) ?? {};
    return floor > stream.head || isLate ? undefined : publisher;
  }

  /**
   * Adds the next subscribers on the ring as sources, because no announcement travels past a member
   * whose crash has not been detected yet.
   */
  #askAround(stream: TopicStream, gap: Gap): void {
    if (gap.hasAskedAround) return;
    gap.hasAskedAround = true;
    const others = this.#streams.treeOf(this.#streams.topicOf(stream)).successors(MAX_DIRECT);
    gap.sources = others.map((peer) => ({ peer, head: stream.head + 1, floor: 0, isLate: false }));
  }

  /**
   * Returns the source to ask next. Returns `NO_PEER` if there is no source, or if no source is
   * better than the source whose answer is pending.
   */
  #nextSource(stream: TopicStream, gap: Gap): PeerId {
    const sources = gap.sources.filter(({ peer }) => this.#peers.has(peer));
    const fresh = sources.find(({ floor, isLate }) => floor <= stream.head && !isLate);
    if (fresh !== undefined) return fresh.peer;
    const origin = this.#publisherOf(stream, gap);
    if (origin !== undefined && sourceOf(gap, origin) === undefined) return origin;
    if (gap.asked !== NO_PEER) return NO_PEER;
    return sources.toSorted((a, b) => a.floor - b.floor)[0]?.peer ?? NO_PEER;
  }

  #ask(stream: TopicStream, gap: Gap, peer: PeerId, context: PubSubContext): void {
    if (stream.grafted !== peer) this.prune(stream, context);
    if (sourceOf(gap, peer) === undefined) {
      gap.sources = [...gap.sources, { peer, head: gap.head, floor: 0, isLate: false }];
    }
    gap.asked = peer;
    gap.heldSince = NEVER;
    gap.isUrgent = false;
    request(stream, peer, context);
    restartChecks(gap, context.now);
    this.timers.set(stream.name.id, gap.checkAt);
  }
}

function request(stream: TopicStream, peer: PeerId, { effects }: PubSubContext): void {
  stream.grafted = peer;
  effects.post(peer, { type: "graftStream", id: stream.name.id, position: stream.head + 1 });
}

function restartChecks(gap: Gap, now: Instant): void {
  gap.checkMs = NEXT_SOURCE_MS;
  gap.checkAt = later(now, NEXT_SOURCE_MS);
}

/**
 * Returns whether a request is postponed. A request waits for the batches that were arriving when
 * it became due, because they may fill the gap. Later batches do not count, so other streams cannot
 * postpone the request forever.
 */
function postpones(gap: Gap, { now, effects }: PubSubContext): boolean {
  if (gap.isUrgent) return false;
  if (now < gap.patientUntil) return true;
  const dueAt = earlier(gap.postponedAt, now);
  const isArriving = (effects.arrivingSince?.(BATCH_MESSAGE.prefix) ?? NEVER) <= dueAt;
  gap.postponedAt = isArriving ? dueAt : NEVER;
  return isArriving;
}

/** Returns whether the publisher was asked for held messages, and has not been silent since. */
function awaitsHeld(gap: Gap, { now, effects }: PubSubContext): boolean {
  if (!readsHeld(gap)) return false;
  const heardAt = Math.max(gap.heldSince, effects.receivedAt?.(gap.asked) ?? -Infinity);
  return now - heardAt < CONVERGENCE_MS;
}

function readsHeld({ asked, heldSince }: Gap): boolean {
  return asked !== NO_PEER && heldSince !== NEVER;
}

function newGap(waitMs: number): Gap {
  return {
    head: 0,
    number: 0,
    publishedAt: 0,
    history: 0,
    waitMs,
    silence: new SilenceTimer(),
    patientUntil: -Infinity,
    sources: [],
    asked: NO_PEER,
    checkAt: NEVER,
    checkMs: NEXT_SOURCE_MS,
    heldSince: NEVER,
    prunedAt: -Infinity,
    sourcelessAt: NEVER,
    postponedAt: NEVER,
    isUrgent: false,
    isPaused: false,
    hasPublisherEnded: false,
    hasAskedAround: false,
  };
}

function sourceOf({ sources }: Gap, peer: PeerId): Source | undefined {
  return sources.find((source) => source.peer === peer);
}

function updateSource(gap: Gap, peer: PeerId, changes: Partial<Source>): void {
  gap.sources = gap.sources.map((one) => (one.peer === peer ? { ...one, ...changes } : one));
}

function dropSource(gap: Gap, peer: PeerId): void {
  gap.sources = gap.sources.filter((source) => source.peer !== peer);
  if (gap.asked === peer) gap.asked = NO_PEER;
}
