/**
 * The gaps in streams, and the choice of the node that is asked to fill each (Plumtree's graft).
 *
 *     announced ──the tree brings nothing in time──▶ graft ──silence, or its log lacks it──▶ the next source, at last the publisher
 *
 * A gap is given up only when every source has said that it lacks the messages; then the one that
 * lacks the fewest is asked again.
 * @module
 */
import { Deadlines, earlier, later, NO_PEER } from "../kernel/index.ts";
import type { DirectoryView, Instant, PeerId, Peers } from "../kernel/index.ts";
import type { TopicStream } from "./stream.ts";
import type { TopicStreams } from "./streams.ts";
import type { PubSubContext } from "./context.ts";

/**
 * A source that has sent nothing for this time is passed over, if there is another. Our choice: a
 * dial between continents fits.
 */
const NEXT_SOURCE_MS = 1000;
/**
 * Nodes that are remembered as having a stream, beside its publisher. Further ones replace the
 * oldest. Our choice: the publisher remains as the last resort.
 */
const MAX_STREAM_SOURCES = 4;

interface Gap {
  /** The highest position that was announced. */
  head: number;
  waitMs: number;
  /** Not asked yet. */
  sources: readonly PeerId[];
  asked: PeerId;
  /** Sources whose logs begin after the start of the gap, each with the last position that it lacks. */
  lacking: readonly (readonly [PeerId, number])[];
}

export interface SavedGrafts {
  readonly gaps: readonly (readonly [number, Readonly<Gap>])[];
  readonly timers: readonly (readonly [number, Instant])[];
}

export class Grafts {
  readonly #streams: TopicStreams;
  readonly #peers: Peers;
  readonly #directory: DirectoryView;
  readonly #gaps = new Map<number, Gap>();
  readonly #timers = new Deadlines<number>();

  constructor(streams: TopicStreams, peers: Peers, directory: DirectoryView) {
    this.#streams = streams;
    this.#peers = peers;
    this.#directory = directory;
  }

  get deadline(): Instant {
    return this.#timers.next;
  }

  /** `source` has the stream up to `head`. It is asked after `waitMs`, unless the stream goes on meanwhile. */
  onAnnounced(
    stream: TopicStream,
    head: number,
    source: PeerId,
    waitMs: number,
    now: Instant,
  ): void {
    if (head <= stream.head) return;
    const { id } = stream.name;
    const gap = this.#gaps.get(id) ?? { head, waitMs, sources: [], asked: NO_PEER, lacking: [] };
    this.#gaps.set(id, gap);
    gap.head = Math.max(gap.head, head);
    if (source === gap.asked || gap.lacking.some(([peer]) => peer === source)) return;
    const others = gap.sources.filter((peer) => peer !== source);
    // A source with a wait of 0 goes first: it is the parent, or knows that the tree is broken.
    const sources = waitMs === 0 ? [source, ...others] : [...others, source];
    gap.sources = sources.length > MAX_STREAM_SOURCES ? sources.toSpliced(1, 1) : sources;
    const at = later(now, gap.asked === NO_PEER ? waitMs : NEXT_SOURCE_MS);
    if (at < this.#timers.get(id)) this.#timers.set(id, at);
  }

  /** The stream has gone on. */
  onProgress({ name: { id }, head }: TopicStream, now: Instant): void {
    const gap = this.#gaps.size === 0 ? undefined : this.#gaps.get(id);
    if (gap === undefined) return;
    if (head >= gap.head) return this.forget(id);
    gap.lacking = [];
    this.#timers.set(id, later(now, gap.asked === NO_PEER ? gap.waitMs : NEXT_SOURCE_MS));
  }

  /** A source lacks the messages up to `position`. Returns whether the gap must be given up: no other source can fill more of it. */
  onLacking(
    stream: TopicStream,
    source: PeerId,
    position: number,
    context: PubSubContext,
  ): boolean {
    const { id } = stream.name;
    const known = this.#gaps.get(id)?.lacking.some(([peer]) => peer === source) === true;
    if (known) return this.#gaps.get(id)?.asked === source;
    this.onAnnounced(stream, position, source, 0, context.now);
    const gap = this.#gaps.get(id) as Gap;
    gap.sources = gap.sources.filter((peer) => peer !== source);
    gap.lacking = [...gap.lacking, [source, position]];
    if (gap.asked !== source && gap.asked !== NO_PEER) return false;
    const next = this.#nextSource(stream, gap);
    if (next === source) gap.asked = source;
    else this.#ask(stream, gap, next, context);
    return next === source;
  }

  /** The peer will not answer about the stream with the id `only`. Without `only`, that holds for all streams. */
  onSourceLost(peer: PeerId, now: Instant, only?: number): void {
    for (const id of only === undefined ? this.#gaps.keys() : [only]) {
      const gap = this.#gaps.get(id);
      if (gap === undefined) continue;
      gap.sources = gap.sources.filter((other) => other !== peer);
      gap.lacking = gap.lacking.filter(([other]) => other !== peer);
      if (gap.asked !== peer) continue;
      gap.asked = NO_PEER;
      this.#timers.set(id, later(now, gap.sources.length > 0 ? 0 : NEXT_SOURCE_MS));
    }
  }

  /** Ends the grafted edge of a stream, if it has one. */
  prune(stream: TopicStream, { now, effects }: PubSubContext): void {
    const { grafted, name } = stream;
    if (grafted === NO_PEER) return;
    if (this.#peers.has(grafted)) effects.post(grafted, { type: "pruneStream", id: name.id });
    stream.grafted = NO_PEER;
    const gap = this.#gaps.get(name.id);
    if (gap?.asked !== grafted) return;
    gap.asked = NO_PEER;
    gap.sources = [...gap.sources, grafted];
    // Its answer may never come now, and nothing else need follow.
    this.#timers.set(name.id, earlier(this.#timers.get(name.id), later(now, NEXT_SOURCE_MS)));
  }

  forget(id: number): void {
    this.#gaps.delete(id);
    this.#timers.delete(id);
  }

  timeout(context: PubSubContext): void {
    for (let id; (id = this.#timers.takeDue(context.now)) !== undefined;) {
      const stream = this.#streams.get(id);
      const gap = this.#gaps.get(id) as Gap;
      if (stream === undefined) this.forget(id);
      else this.#ask(stream, gap, this.#nextSource(stream, gap), context);
    }
  }

  save(): SavedGrafts {
    const gaps = Array.from(this.#gaps, ([id, gap]) => [id, { ...gap }] as const);
    return { gaps, timers: this.#timers.entries() };
  }

  restore({ gaps, timers }: SavedGrafts): void {
    for (const [id, gap] of gaps) this.#gaps.set(id, { ...gap });
    for (const [id, at] of timers) this.#timers.set(id, at);
  }

  /** The source to ask next. `NO_PEER` if there is none, or if the one that was asked last has not answered yet. */
  #nextSource({ name }: TopicStream, { sources, asked, lacking }: Gap): PeerId {
    const source = sources.find((peer) => this.#peers.has(peer));
    if (source !== undefined) return source;
    const hasAnswered = (peer: PeerId): boolean => lacking.some(([other]) => other === peer);
    if (lacking.length === 0 || (asked !== NO_PEER && !hasAnswered(asked))) return NO_PEER;
    const origin = this.#directory.member(name.origin);
    if (origin !== undefined && !hasAnswered(origin)) return origin;
    const reachable = lacking.filter(([peer]) => this.#peers.has(peer));
    return reachable.toReversed().toSorted((a, b) => a[1] - b[1])[0]?.[0] ?? NO_PEER;
  }

  #ask(stream: TopicStream, gap: Gap, peer: PeerId, context: PubSubContext): void {
    if (peer === NO_PEER) return;
    const { id } = stream.name;
    if (stream.grafted !== peer) {
      gap.asked = NO_PEER;
      this.prune(stream, context);
    }
    gap.sources = gap.sources.filter((other) => other !== peer);
    gap.asked = stream.grafted = peer;
    context.effects.post(peer, { type: "graftStream", id, position: stream.head + 1 });
    if (gap.sources.length > 0) this.#timers.set(id, later(context.now, NEXT_SOURCE_MS));
    else this.#timers.delete(id);
  }
}
