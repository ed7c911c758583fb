/**
 * Where a large part of a map comes from at present.
 *
 *     bob  ══ part ══ part ══ part ══▶  this node  ◀─ ✗ ─  cee: would send the same parts
 *                                                  ◀─ ✗ ─  bob, in a second comparison
 *
 * A node takes parts in one comparison at a time. When that one is silent, any other can take its place.
 * @module
 */
import { later, LazyMap, MINUTE_MS } from "../../../core/kernel/index.ts";
import type { Instant } from "../../../core/kernel/index.ts";
import type { Pipeline } from "./pipeline.ts";

/**
 * After this time without a message, the other node counts as silent. A stream that waits for the
 * next round is silent for 1 s.
 */
const SILENCE_MS = 1500;
/** Pipelined comparisons of one map. Beyond the limit, the comparison that has been silent longest ends. */
const MAX_PIPELINES = 64;

export class Transfer {
  /** The comparisons whose end this node awaits, by the name of the other node. */
  readonly pulls: Map<string, number> = new Map();
  private from = "";
  /** The number of the comparison. */
  private comparisonId = 0;
  private until: Instant = 0 as Instant;
  /** When a stream was last heard of; `undefined` if none carries a comparison. */
  private streamedAt: Instant | undefined;

  /** By peer and id, the most recently active last. */
  private readonly pipelines = new LazyMap<string, Pipeline>();

  /** Removes a pipeline while its message is handled, so that any failure ends the pipeline. @internal */
  takePipeline(peer: string, id: number): Pipeline | undefined {
    const key = `${id} ${peer}`;
    const pipeline = this.pipelines.get(key);
    this.pipelines.delete(key);
    return pipeline;
  }

  /** Keeps a pipeline for its next message. @internal */
  keepPipeline(peer: string, pipeline: Pipeline, now: Instant): void {
    pipeline.heardAt = now;
    this.pipelines.set(`${pipeline.id} ${peer}`, pipeline);
    this.prune(now);
  }

  /** Forgets the pipelines that their peers have abandoned. @internal */
  prune(now: Instant): void {
    for (const [key, { heardAt }] of this.pipelines) {
      if (this.pipelines.size <= MAX_PIPELINES && now - heardAt < MINUTE_MS) return;
      this.pipelines.delete(key);
    }
  }

  /** A part has come, and there is more. */
  goesOn(from: string, comparisonId: number, now: Instant): void {
    this.from = from;
    this.comparisonId = comparisonId;
    this.until = later(now, SILENCE_MS);
  }

  /** This node answers in a comparison. A silent transfer in another one is then over, so that the new stream cannot renew it. */
  answers(from: string, comparisonId: number, now: Instant): void {
    const isSame = from === this.from && comparisonId === this.comparisonId;
    if (!isSame && !this.isUnderWay(now)) this.until = 0 as Instant;
  }

  /** A stream goes on, or the last one has ended. `hasCome`: a piece of the next part has come. */
  streamed(isOpen: boolean, hasCome: boolean, now: Instant): void {
    this.streamedAt = isOpen ? now : undefined;
    if (hasCome && this.until > 0) this.until = later(now, SILENCE_MS);
  }

  /** The last part has come. */
  ends(from: string): void {
    if (from === this.from) this.until = 0 as Instant;
  }

  isUnderWay(now: Instant): boolean {
    return now < this.until;
  }

  /** Whether the rest may still come: on a busy node, or from one, that takes long. A silent stream is ended by the node. */
  mayGoOn(now: Instant): boolean {
    return this.streamedAt !== undefined || this.isUnderWay(now);
  }

  isStalled(now: Instant): boolean {
    return !this.isUnderWay(now) && now - (this.streamedAt ?? now) >= SILENCE_MS;
  }

  /**
   * Whether parts come in another comparison than this one. Of two with the same node, the one with the lower number goes on:
   * so both nodes choose the same.
   */
  isElsewhere(from: string, comparisonId: number, now: Instant): boolean {
    return this.isUnderWay(now) && (from !== this.from || comparisonId > this.comparisonId);
  }
}
