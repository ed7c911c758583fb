/**
 * The garbage collection of tombstones: which deletions a map still remembers, and how keys stay
 * deleted afterwards.
 *
 *     ──────────────────────────┬──────────────────────────────▶ cluster time
 *       tombstones are removed: │ tombstones are kept for forgetAfterMs
 *       a row that was seen but │
 *       is missing was deleted  └ the horizon, which is the same on all nodes
 *
 * After a tombstone is removed, the only evidence of the deletion is that this node has seen the
 * row and no longer stores it. Each node therefore also fetches the set of writes that its peers
 * have seen (their causal context): in its first comparison, then each time the horizon advances by
 * a step, and sooner if it has missed rows. A context takes effect only when this node has all rows
 * that its sender had.
 * @see docs/protocols/maps.md#deletions
 * @module
 */
import { stampMs } from "../../crdt/index.ts";
import type { Delta, DotRuns, Row } from "../../crdt/index.ts";
import { HOUR_MS } from "../../../core/kernel/index.ts";

/**
 * The horizon advances in steps of up to an hour, so all nodes remove the tombstones of a step at
 * the same time. Each step costs one exchange of contexts.
 */
const LONGEST_STEP_MS = HOUR_MS;
/** A tombstone is kept for at least ten rounds, so that all running nodes can see it. */
const MIN_REMEMBERED_MS = 10_000;
/**
 * The number of steps within `forgetAfterMs`. A tombstone is thus kept at most a sixteenth longer.
 */
const STEPS = 16;
/**
 * A node that has missed rows requests a peer's context at most this many times per step, which is
 * about once a minute.
 */
const TICKS = 64;

interface PeerContext {
  /** The comparison that delivered the context. */
  readonly comparisonId: number;
  readonly context: DotRuns;
}

export class Forgetting {
  readonly #afterMs: number;
  readonly #stepMs: number;
  /** Tombstones from before this time, in milliseconds since 1970, are garbage-collected. */
  beforeMs = 0;
  /** Tombstones from before this time are garbage-collected early, because there were too many. */
  earlyMs = 0;
  /** All garbage-collected tombstones have stamps from before this time. */
  private forgottenMs = 0;
  private step = 0;
  /** The step in which this node last adopted a peer's context. */
  private learntAt = -1;
  private tick = 0;
  private learntTick = -1;
  private hasMissed = false;
  private peerContext: PeerContext | undefined;
  /**
   * @internal The context of the loaded snapshot, if tombstones had been removed from that
   * snapshot. Only a cache needs the context, but a map is declared to be a cache only after
   * loading.
   */
  snapshot: { readonly context: DotRuns; readonly forgottenMs: number } | undefined;

  constructor(forgetAfterMs: number) {
    this.#afterMs = forgetAfterMs;
    this.#stepMs = Math.min(LONGEST_STEP_MS, Math.ceil(forgetAfterMs / STEPS));
  }

  /**
   * Rows from before this time may have been deleted by a tombstone that has been
   * garbage-collected. The time is later than `beforeMs` if clocks were set back.
   */
  get horizonMs(): number {
    return Math.max(this.beforeMs, this.forgottenMs);
  }

  /** @internal Tombstones from before this time are older than `forgetAfterMs`. */
  get dueMs(): number {
    return this.step * this.#stepMs;
  }

  /**
   * @internal Rows from before this time may have been deleted by a tombstone that was
   * garbage-collected early, either on this node or on a node whose rows this node has copied.
   */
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

  /** Called when a tombstone is garbage-collected. */
  forgot({ order }: Row<unknown>): void {
    this.forgottenMs = Math.max(this.forgottenMs, stampMs(order) + 1);
  }

  /**
   * @internal Called when this node has all rows of a peer. It then also lacks the tombstones from
   * before `earlyMs`, which the peer has garbage-collected.
   */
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
   * Called when a comparison has fetched rows. This node has not seen the older rows that the
   * fetched rows replaced, and the nodes that have seen the older rows may exit soon.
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
    const before = Math.max(this.dueMs, this.earlyMs);
    const isLater = before > this.beforeMs;
    this.beforeMs = before;
    return isLater;
  }

  /**
   * Called when this node or a peer has too many tombstones. All nodes then remove the tombstones
   * from before `beforeMs`.
   */
  forgetEarly(beforeMs: number, clusterMs: number): void {
    this.earlyMs = Math.max(this.earlyMs, Math.min(beforeMs, clusterMs - MIN_REMEMBERED_MS));
  }

  /** Records a peer's context. */
  peerHasSeen(comparisonId: number, context: DotRuns): void {
    this.peerContext = { comparisonId, context };
  }

  /**
   * Called when a peer's rows were refused for lack of capacity. The peer's context must then not
   * take effect.
   */
  refused(): void {
    this.peerContext = undefined;
  }

  /** Whether this comparison has delivered the peer's context. */
  hasContextOf(comparisonId: number): boolean {
    return this.peerContext?.comparisonId === comparisonId;
  }

  /**
   * Called when a comparison has ended and this node has all of the peer's rows. Returns the
   * context that the peer sent earlier, which can then take effect.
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
