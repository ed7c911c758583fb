/**
 * Streams of which other nodes have more, and the choice of the node that is asked for it.
 *
 *     announced ──the tree brings nothing in time──▶ graft ──silence, or its log lacks it──▶ the next source, at last the publisher
 *
 * A gap is given up only when every source has said that it lacks the messages; then the one that lacks fewest is asked again.
 * @module
 */
import { Deadlines, later, NO_PEER } from "../kernel/index.ts";
import type { DirectoryView, Instant, PeerId, Peers } from "../kernel/index.ts";
import type { TopicStream } from "./stream.ts";
import type { TopicStreams } from "./streams.ts";
import type { PubSubTurn } from "./turn.ts";

/** A source that has sent nothing for this time is passed over, if there is another. */
const NEXT_SOURCE_MS = 1000;
/** Nodes that are remembered as having a stream, beside its publisher. Further ones replace the oldest. */
const MAX_STREAM_SOURCES = 4;

interface Lack {
  /** The highest position that was announced. */
  head: number;
  waitMs: number;
  /** Not asked yet. */
  sources: readonly PeerId[];
  asked: PeerId;
  /** Those whose logs begin later, with the last position that they lack. */
  lacking: readonly (readonly [PeerId, number])[];
}

export interface SavedGrafts {
  readonly lacks: readonly (readonly [number, Readonly<Lack>])[];
  readonly timers: readonly (readonly [number, Instant])[];
}

export class Grafts {
  readonly #streams: TopicStreams;
  readonly #peers: Peers;
  readonly #directory: DirectoryView;
  readonly #lacks = new Map<number, Lack>();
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
    const lack = this.#lacks.get(id) ?? { head, waitMs, sources: [], asked: NO_PEER, lacking: [] };
    this.#lacks.set(id, lack);
    lack.head = Math.max(lack.head, head);
    if (source === lack.asked || lack.lacking.some(([peer]) => peer === source)) return;
    const others = lack.sources.filter((peer) => peer !== source);
    // One that cannot wait is the parent in the tree, or knows that the tree is broken.
    const sources = waitMs === 0 ? [source, ...others] : [...others, source];
    lack.sources = sources.length > MAX_STREAM_SOURCES ? sources.toSpliced(1, 1) : sources;
    const at = later(now, lack.asked === NO_PEER ? waitMs : NEXT_SOURCE_MS);
    if (at < this.#timers.get(id)) this.#timers.set(id, at);
  }

  /** The stream has gone on. */
  onProgress({ name: { id }, head }: TopicStream, now: Instant): void {
    const lack = this.#lacks.size === 0 ? undefined : this.#lacks.get(id);
    if (lack === undefined) return;
    if (head >= lack.head) return this.forget(id);
    lack.lacking = [];
    this.#timers.set(id, later(now, lack.asked === NO_PEER ? lack.waitMs : NEXT_SOURCE_MS));
  }

  /** A source lacks the messages up to `position`. Returns whether the gap must be given up: no other source can fill more of it. */
  onLacking(stream: TopicStream, source: PeerId, position: number, turn: PubSubTurn): boolean {
    const { id } = stream.name;
    const known = this.#lacks.get(id)?.lacking.some(([peer]) => peer === source) === true;
    if (known) return this.#lacks.get(id)?.asked === source;
    this.onAnnounced(stream, position, source, 0, turn.now);
    const lack = this.#lacks.get(id) as Lack;
    lack.sources = lack.sources.filter((peer) => peer !== source);
    lack.lacking = [...lack.lacking, [source, position]];
    if (lack.asked !== source && lack.asked !== NO_PEER) return false;
    const next = this.#nextSource(stream, lack);
    if (next === source) lack.asked = source;
    else this.#ask(stream, lack, next, turn);
    return next === source;
  }

  /** The peer will not answer about this stream, or about any. */
  onSourceLost(peer: PeerId, now: Instant, only?: number): void {
    for (const id of only === undefined ? this.#lacks.keys() : [only]) {
      const lack = this.#lacks.get(id);
      if (lack === undefined) continue;
      lack.sources = lack.sources.filter((other) => other !== peer);
      lack.lacking = lack.lacking.filter(([other]) => other !== peer);
      if (lack.asked !== peer) continue;
      lack.asked = NO_PEER;
      this.#timers.set(id, later(now, lack.sources.length > 0 ? 0 : NEXT_SOURCE_MS));
    }
  }

  /** Ends the grafted edge of a stream, if it has one. */
  prune(stream: TopicStream, { effects }: PubSubTurn): void {
    const { grafted, name } = stream;
    if (grafted === NO_PEER) return;
    if (this.#peers.has(grafted)) effects.post(grafted, { type: "pruneStream", id: name.id });
    stream.grafted = NO_PEER;
    const lack = this.#lacks.get(name.id);
    if (lack?.asked !== grafted) return;
    lack.asked = NO_PEER;
    lack.sources = [...lack.sources, grafted];
  }

  forget(id: number): void {
    this.#lacks.delete(id);
    this.#timers.delete(id);
  }

  timeout(turn: PubSubTurn): void {
    for (let id; (id = this.#timers.takeDue(turn.now)) !== undefined;) {
      const stream = this.#streams.get(id);
      const lack = this.#lacks.get(id) as Lack;
      if (stream === undefined) this.forget(id);
      else this.#ask(stream, lack, this.#nextSource(stream, lack), turn);
    }
  }

  save(): SavedGrafts {
    const lacks = Array.from(this.#lacks, ([id, lack]) => [id, { ...lack }] as const);
    return { lacks, timers: this.#timers.entries() };
  }

  restore({ lacks, timers }: SavedGrafts): void {
    for (const [id, lack] of lacks) this.#lacks.set(id, { ...lack });
    for (const [id, at] of timers) this.#timers.set(id, at);
  }

  /** `NO_PEER` if there is none, or if the answer of the last one is still open. */
  #nextSource({ name }: TopicStream, { sources, asked, lacking }: Lack): PeerId {
    const source = sources.find((peer) => this.#peers.has(peer));
    if (source !== undefined) return source;
    const hasAnswered = (peer: PeerId): boolean => lacking.some(([other]) => other === peer);
    if (lacking.length === 0 || (asked !== NO_PEER && !hasAnswered(asked))) return NO_PEER;
    const origin = this.#directory.member(name.origin);
    if (origin !== undefined && !hasAnswered(origin)) return origin;
    const reachable = lacking.filter(([peer]) => this.#peers.has(peer));
    return reachable.toReversed().toSorted((a, b) => a[1] - b[1])[0]?.[0] ?? NO_PEER;
  }

  #ask(stream: TopicStream, lack: Lack, peer: PeerId, turn: PubSubTurn): void {
    if (peer === NO_PEER) return;
    const { id } = stream.name;
    if (stream.grafted !== peer) {
      lack.asked = NO_PEER;
      this.prune(stream, turn);
    }
    lack.sources = lack.sources.filter((other) => other !== peer);
    lack.asked = stream.grafted = peer;
    turn.effects.post(peer, { type: "graftStream", id, position: stream.head + 1 });
    if (lack.sources.length > 0) this.#timers.set(id, later(turn.now, NEXT_SOURCE_MS));
    else this.#timers.delete(id);
  }
}
