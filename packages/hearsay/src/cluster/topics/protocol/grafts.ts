/**
 * The gaps in streams, and the choice of the node that is asked to fill each (Plumtree's graft).
 *
 *     announced ──the tree brings nothing in time──▶ graft ──silence, or its log lacks it──▶ the next source, at last the publisher
 *
 * When every source has said that it lacks the messages, the one that lacks the fewest is asked
 * again, and the rest is given up. When a gap has lost all its sources, other subscribers are asked.
 * It is given up whole if they lack it too, and no new source announces the stream in time.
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
} from "../../../core/kernel/index.ts";
import type { DirectoryView, Instant, PeerId, Peers } from "../../../core/kernel/index.ts";
import { MAX_DIRECT } from "../../../core/multicast/index.ts";
import type { TopicStream } from "./stream.ts";
import type { TopicStreams } from "./streams.ts";
import { RUN_MESSAGE } from "./wire.ts";
import type { GapEnd, PubSubContext, StreamHead } from "./wire.ts";

/**
 * A source that has sent nothing for this time is passed over, if there is another. A dial between
 * continents fits.
 */
const NEXT_SOURCE_MS = RESPONSE_MS;
/**
 * Nodes other than the publisher from which a node can request a publisher's missing messages. A
 * further node replaces the node that is furthest behind. The publisher remains the last resort.
 */
const MAX_STREAM_SOURCES = 4;
/**
 * How long a gap without sources waits for one after its publisher has ended. The announcement of
 * another subscriber has time to come round the ring.
 */
const PUBLISHER_ENDED_MS = CONVERGENCE_MS;
/**
 * The same if the publisher may only be cut off. A short partition loses nothing, and the loss of a
 * machine is still reported.
 */
const PUBLISHER_UNREACHABLE_MS = OUTAGE_MS;

interface Source {
  readonly peer: PeerId;
  /** The last position that it is known to have reached, and the last that it has said is gone. */
  readonly head: number;
  readonly floor: number;
  /** Whether it was passed over for its silence. */
  readonly isLate: boolean;
}

interface Gap {
  /** The highest position that was announced, and the number and time of its message. */
  head: number;
  number: number;
  publishedAt: number;
  /** The highest position that is known to be older than the subscription. */
  history: number;
  waitMs: number;
  /** The nodes that are ahead of this one, in the order in which they are asked. */
  sources: readonly Source[];
  /** The source whose answer is open. */
  asked: PeerId;
  /** When an open request was last withdrawn. Its answer may be in flight for a round trip. */
  prunedAt: number;
  /** Since when `sources` has been empty. */
  sourcelessAt: Instant;
  /** Since when the next request has been postponed. */
  postponedAt: Instant;
  hasPublisherEnded: boolean;
  /** Whether other subscribers were asked unannounced since the stream last went on. */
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

  /** `peer` has the stream up to `head`. It is asked after `waitMs`, unless the stream goes on meanwhile. */
  onAnnounced(
    stream: TopicStream,
    { head, number, ageMs }: StreamHead,
    peer: PeerId,
    waitMs: number,
    now: Instant,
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
    // A source with a wait of 0 goes first: it is the parent, or knows that the tree is broken.
    gap.sources = waitMs === 0 ? [source, ...others] : [...others, source];
    if (others.length >= MAX_STREAM_SOURCES) this.#dropSpare(gap, peer);
    gap.sourcelessAt = NEVER;
    if (peer === gap.asked) return;
    const delayMs = Math.max(waitMs, gap.prunedAt + ROUND_TRIP_MS - now);
    this.#checkWithin(id, gap.asked === NO_PEER ? delayMs : NEXT_SOURCE_MS, now);
  }

  /** The position up to which a stream is taken, or is known to be history, which is no loss. */
  historyOf({ name, head }: TopicStream): number {
    return Math.max(head, this.gaps.get(name.id)?.history ?? 0);
  }

  /** The end of the gap of a stream that has one. */
  endOf(id: number, now: Instant): GapEnd {
    const { head: position, number, publishedAt } = this.gaps.get(id) as Gap;
    return { position, number, ageMs: now - publishedAt };
  }

  /** The stream has gone on. */
  onProgress({ name: { id }, head }: TopicStream, now: Instant): void {
    const gap = this.gaps.size === 0 ? undefined : this.gaps.get(id);
    if (gap === undefined) return;
    if (head >= gap.head) return this.forget(id);
    for (const source of gap.sources) if (source.head <= head) dropSource(gap, source.peer);
    gap.sourcelessAt = gap.postponedAt = NEVER;
    gap.hasAskedAround = false;
    this.timers.set(id, later(now, gap.asked === NO_PEER ? gap.waitMs : NEXT_SOURCE_MS));
  }

  /** A source lacks the messages up to `position`. Returns whether they must be given up: no other source has more of them. */
  onLacking(stream: TopicStream, peer: PeerId, end: GapEnd, context: PubSubContext): boolean {
    const { position, number, ageMs } = end;
    this.onAnnounced(stream, { head: position, number, ageMs }, peer, 0, context.now);
    const gap = this.gaps.get(stream.name.id) as Gap;
    const known = sourceOf(gap, peer) as Source;
    const wasKnown = known.floor > stream.head;
    updateSource(gap, peer, { floor: position });
    if (gap.asked !== peer && gap.asked !== NO_PEER) return false;
    // It was chosen because it lacks the fewest, and its log may move on as fast as that of others.
    if (wasKnown && gap.asked === peer) return true;
    gap.asked = NO_PEER;
    const next = this.#nextSource(stream, gap);
    if (next === peer) gap.asked = peer;
    else this.#ask(stream, gap, next, context);
    return next === peer;
  }

  /** The peer will not answer about the stream with the id `only`. Without `only`, that holds for all streams. */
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
   * A process has ended or left. The peer stays a source, and is asked again: it may still answer,
   * or be a new process that has the stream.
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

  /** Ends the grafted edge of a stream, if it has one. */
  prune(stream: TopicStream, { now, effects }: PubSubContext): void {
    const { grafted, name } = stream;
    if (grafted === NO_PEER) return;
    if (this.#peers.has(grafted)) effects.post(grafted, { type: "pruneStream", id: name.id });
    stream.grafted = NO_PEER;
    const gap = this.gaps.get(name.id);
    if (gap?.asked !== grafted) return;
    // Its answer may never come now, and nothing else need follow.
    gap.asked = NO_PEER;
    gap.prunedAt = now;
    this.#checkWithin(name.id, NEXT_SOURCE_MS, now);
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
      else if (postpones(gap, context)) this.timers.set(id, later(context.now, ROUND_TRIP_MS));
      else if (!this.#askNext(stream, gap, context))
        lost.push([stream, this.endOf(id, context.now)]);
    }
    return lost;
  }

  #checkWithin(id: number, ms: number, now: Instant): void {
    if (later(now, ms) < this.timers.get(id)) this.timers.set(id, later(now, ms));
  }

  /** Forgets the source that is least ahead. One that lacks the start of the gap stays, or it would be asked again. */
  #dropSpare(gap: Gap, newest: PeerId): void {
    const redundant = gap.sources.filter(({ peer, floor }) => {
      return peer !== newest && peer !== gap.asked && floor === 0;
    });
    const [dropped] = redundant.toSorted((a, b) => a.head - b.head);
    if (dropped !== undefined) dropSource(gap, dropped.peer);
  }

  /** Only of a member does this node learn when it ends. */
  #isMember(peer: PeerId): boolean {
    return this.#peers.has(peer) && this.#directory.member(this.#peers.nameOf(peer)) === peer;
  }

  /** Returns `false` if the gap has been without a source for too long. */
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
    this.#ask(stream, gap, this.#nextSource(stream, gap), context);
    return true;
  }

  #publisherOf({ name }: TopicStream, gap: Gap): PeerId | undefined {
    return gap.hasPublisherEnded ? undefined : this.#directory.member(name.origin);
  }

  /** Takes the next subscribers as sources: the ring brings no announcement past a member that has ended unnoticed. */
  #askAround(stream: TopicStream, gap: Gap): void {
    if (gap.hasAskedAround) return;
    gap.hasAskedAround = true;
    const others = this.#streams.treeOf(this.#streams.topicOf(stream)).successors(MAX_DIRECT);
    gap.sources = others.map((peer) => ({ peer, head: stream.head + 1, floor: 0, isLate: false }));
  }

  /** The source to ask next. `NO_PEER` if there is none, or none better than the one that has not answered yet. */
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
    if (peer === NO_PEER) return;
    const { id } = stream.name;
    if (stream.grafted !== peer) this.prune(stream, context);
    if (sourceOf(gap, peer) === undefined) {
      gap.sources = [...gap.sources, { peer, head: gap.head, floor: 0, isLate: false }];
    }
    gap.asked = stream.grafted = peer;
    context.effects.post(peer, { type: "graftStream", id, position: stream.head + 1 });
    this.timers.set(id, later(context.now, NEXT_SOURCE_MS));
  }
}

/**
 * A request waits for the runs that were arriving when it became due, because they may fill the gap.
 * Later runs do not count, so other streams cannot postpone the request forever.
 */
function postpones(gap: Gap, { now, effects }: PubSubContext): boolean {
  const dueAt = earlier(gap.postponedAt, now);
  const isArriving = (effects.arrivingSince?.(RUN_MESSAGE.prefix) ?? NEVER) <= dueAt;
  gap.postponedAt = isArriving ? dueAt : NEVER;
  return isArriving;
}

function newGap(waitMs: number): Gap {
  return {
    head: 0,
    number: 0,
    publishedAt: 0,
    history: 0,
    waitMs,
    sources: [],
    asked: NO_PEER,
    prunedAt: -Infinity,
    sourcelessAt: NEVER,
    postponedAt: NEVER,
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
