/**
 * Garbage collection of tombstones: which deletions a map still remembers, and how keys stay deleted afterwards.
 *
 *     ───────────────────────┬──────────────────────────────▶ time of the cluster
 *       forgotten            │ remembered: forgetAfterMs
 *       a row that was seen, │
 *       and is gone: deleted └ the same moment on all nodes
 *
 * After a tombstone is removed, the only evidence of the deletion is that this node has seen the
 * row and no longer stores it. Each node therefore also fetches the set of writes that its peers
 * have seen (their context): in its first comparison, then once in each step of the horizon, and
 * sooner if it has missed rows. A context takes effect only when this node has all rows that its
 * sender had.
 * @see docs/protocols/maps.md#deletions
 * @module
 */
import { stampMs } from "../../crdt/index.ts";
import type { Delta, DotRuns, Row } from "../../crdt/index.ts";
import { HOUR_MS } from "../../../core/kernel/index.ts";

/**
 * Deletions of up to an hour are forgotten together, at the same time on all nodes. Each step costs
 * one exchange of contexts.
 */
const LONGEST_STEP_MS = HOUR_MS;
/**
 * A deletion is remembered at least this long: until all running nodes have seen it. Ten rounds.
 */
const MIN_REMEMBERED_MS = 10_000;
/**
 * Steps in the time for which a deletion is remembered. It is remembered at most a sixteenth
 * longer.
 */
const STEPS = 16;
/** A node that has missed rows asks what others have seen at most so often in a step: about once a minute. */
const TICKS = 64;

interface PeerContext {
  /** The comparison that has brought the context. */
  readonly comparisonId: number;
  readonly context: DotRuns;
}

export class Forgetting {
  readonly #afterMs: number;
  readonly #stepMs: number;
  /** Deletions from before this time, in ms since 1970, are forgotten. */
  beforeMs = 0;
  /** Deletions from before this time are forgotten early, because there were too many. */
  earlyMs = 0;
  /** All deletions that were forgotten have stamps from before this time. */
  private forgottenMs = 0;
  private step = 0;
  /** The step in which this node has last learnt what another one has seen. */
  private learntAt = -1;
  private tick = 0;
  private learntTick = -1;
  private hasMissed = false;
  private peerContext: PeerContext | undefined;
  /**
   * @internal The loaded snapshot's context, if it lacks tombstones. Only a cache needs it, and says so after loading.
   */
  snapshot: { readonly context: DotRuns; readonly forgottenMs: number } | undefined;

  constructor(forgetAfterMs: number) {
    this.#afterMs = forgetAfterMs;
    this.#stepMs = Math.min(LONGEST_STEP_MS, Math.ceil(forgetAfterMs / STEPS));
  }

  /** Rows from before this time may have had a deletion that is forgotten. It is later than `beforeMs` if clocks were set back. */
  get horizonMs(): number {
    return Math.max(this.beforeMs, this.forgottenMs);
  }

  /** @internal Rows from before this time may have had a deletion that this node, or a node whose rows it has, has forgotten early. */
  get earlyHorizonMs(): number {
    return Math.min(this.earlyMs, this.forgottenMs);
  }

  /** @internal */
  predatesEarlyForgetting({ order }: Row<unknown>): boolean {
    return stampMs(order) < this.earlyHorizonMs;
  }

  /** @internal */
  loaded({ context, floor }: Delta<unknown>): void {
    if (floor > 0) this.snapshot = { context, forgottenMs: stampMs(floor) + 1 };
  }

  /** A deletion was forgotten. */
  forgot({ order }: Row<unknown>): void {
    this.forgottenMs = Math.max(this.forgottenMs, stampMs(order) + 1);
  }

  /** @internal This node has all rows of a peer, and so also lacks the deletions that the peer has forgotten before `earlyMs`. */
  inherit(earlyMs: number): void {
    this.forgottenMs = Math.max(this.forgottenMs, Math.min(earlyMs, this.earlyMs));
  }

  /** Whether this node should request a peer's context. */
  get wantsContext(): boolean {
    return this.learntAt !== this.step || (this.hasMissed && this.learntTick !== this.tick);
  }

  /** Makes the next comparison request the peer's context. */
  askAgain(): void {
    this.learntAt = -1;
  }

  /**
   * Called when a comparison has fetched rows. This node has not seen the rows that they replaced,
   * and the nodes that have seen them may exit soon.
   */
  missed(): void {
    this.hasMissed = true;
  }

  /**
   * Updates the cluster time, which can go back if it was wrong. Returns whether more tombstones
   * are due.
   */
  advance(clusterMs: number): boolean {
    this.step = Math.max(0, Math.floor((clusterMs - this.#afterMs) / this.#stepMs));
    this.tick = Math.floor((clusterMs * TICKS) / this.#stepMs);
    const before = Math.max(this.step * this.#stepMs, this.earlyMs);
    const isLater = before > this.beforeMs;
    this.beforeMs = before;
    return isLater;
  }

  /**
   * Called when this node or a peer has too many tombstones. All nodes then remove those from
   * before this time.
   */
  forgetEarly(beforeMs: number, clusterMs: number): void {
    this.earlyMs = Math.max(this.earlyMs, Math.min(beforeMs, clusterMs - MIN_REMEMBERED_MS));
  }

  /** Records a peer's context. */
  peerHasSeen(comparisonId: number, context: DotRuns): void {
    this.peerContext = { comparisonId, context };
  }

  /**
   * Called when rows of peers were refused for lack of room. Their contexts must then not take
   * effect.
   */
  refused(): void {
    this.peerContext = undefined;
  }

  /** Whether this comparison has delivered the peer's context. */
  hasContextOf(comparisonId: number): boolean {
    return this.peerContext?.comparisonId === comparisonId;
  }

  /**
   * Called when a comparison has ended and all of the peer's rows are here. The context that the
   * peer sent earlier now takes effect.
   */
  seenBefore(comparisonId: number): DotRuns {
    const peerHasSeen = this.peerContext;
    if (peerHasSeen?.comparisonId !== comparisonId) return [];
    this.peerContext = undefined;
    this.learntAt = this.step;
    this.learntTick = this.tick;
    this.hasMissed = false;
    return peerHasSeen.context;
  }
}
