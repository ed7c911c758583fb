/**
 * Garbage collection of tombstones: which deletions a map still remembers, and how keys stay deleted afterwards.
 *
 *     ───────────────────────┬──────────────────────────────▶ time of the cluster
 *       forgotten            │ remembered: forgetAfterMs
 *       a row that was seen, │
 *       and is gone: deleted └ the same moment on all nodes
 *
 * A deletion that is forgotten leaves one trace: this node has seen the row, and no longer has it. So each node also learns what
 * the others have seen: from the first one that it is compared with, later once in each step, and sooner if it has missed rows.
 * Such a report counts only when this node has all rows that its sender had.
 * @see docs/decisions/0018-forgetting-deletions.md
 * @module
 */
import { stampMs } from "../crdt/index.ts";
import type { DotRuns, Row } from "../crdt/index.ts";

/**
 * Deletions of up to an hour are forgotten together, at the same time on all nodes. Each step costs
 * one exchange of contexts.
 */
const LONGEST_STEP_MS = 3_600_000;
/**
 * A deletion is remembered at least this long: until all running nodes have seen it. Ten rounds.
 */
const MIN_REMEMBERED_MS = 10_000;
/**
 * Steps in the time for which a deletion is remembered. It is remembered at most a sixteenth
 * longer.
 */
const STEPS = 16;
/** A node that has missed rows asks what others have seen at most so often in a step: about once a minute. See decision 0018. */
const TICKS = 64;

interface PeerContext {
  /** The comparison that has brought the context. */
  readonly comparisonId: number;
  readonly context: DotRuns;
}

export interface SavedForgetting {
  readonly beforeMs: number;
  readonly earlyMs: number;
  readonly forgottenMs: number;
  readonly step: number;
  readonly learntAt: number;
  readonly tick: number;
  readonly learntTick: number;
  readonly hasMissed: boolean;
  readonly peerHasSeen: PeerContext | undefined;
}

export class Forgetting {
  readonly #afterMs: number;
  readonly #stepMs: number;
  #beforeMs = 0;
  /** Deletions from before this time are forgotten early, because there were too many. */
  #earlyMs = 0;
  /** All deletions that were forgotten have stamps from before this time. */
  #forgottenMs = 0;
  #step = 0;
  /** The step in which this node has last learnt what another one has seen. */
  #learntAt = -1;
  #tick = 0;
  #learntTick = -1;
  #hasMissed = false;
  #peerHasSeen: PeerContext | undefined;

  constructor(forgetAfterMs: number) {
    this.#afterMs = forgetAfterMs;
    this.#stepMs = Math.min(LONGEST_STEP_MS, Math.ceil(forgetAfterMs / STEPS));
  }

  /** Deletions from before this time, in ms since 1970, are forgotten. */
  get beforeMs(): number {
    return this.#beforeMs;
  }

  /** Rows from before this time may have had a deletion that is forgotten. It is later than `beforeMs` if clocks were set back. */
  get horizonMs(): number {
    return Math.max(this.#beforeMs, this.#forgottenMs);
  }

  /** A deletion was forgotten. */
  forgot({ order }: Row<unknown>): void {
    this.#forgottenMs = Math.max(this.#forgottenMs, stampMs(order) + 1);
  }

  get earlyMs(): number {
    return this.#earlyMs;
  }

  /** Whether this node wants to learn what others have seen. */
  get wantsContext(): boolean {
    return this.#learntAt !== this.#step || (this.#hasMissed && this.#learntTick !== this.#tick);
  }

  /** The next comparison asks what the other node has seen. */
  askAgain(): void {
    this.#learntAt = -1;
  }

  /** A comparison has brought rows. This node has not seen those that they replaced, and the nodes that have may end soon. */
  missed(): void {
    this.#hasMissed = true;
  }

  /** The cluster's time goes on, or back if it was wrong. Returns whether there is more to forget. */
  advance(clusterMs: number): boolean {
    this.#step = Math.max(0, Math.floor((clusterMs - this.#afterMs) / this.#stepMs));
    this.#tick = Math.floor((clusterMs * TICKS) / this.#stepMs);
    const before = Math.max(this.#step * this.#stepMs, this.#earlyMs);
    const isLater = before > this.#beforeMs;
    this.#beforeMs = before;
    return isLater;
  }

  /** There are too many deletions, here or at another node: all nodes forget those from before this time. */
  forgetEarly(beforeMs: number, clusterMs: number): void {
    this.#earlyMs = Math.max(this.#earlyMs, Math.min(beforeMs, clusterMs - MIN_REMEMBERED_MS));
  }

  /** Another node reports what it has seen. */
  peerHasSeen(comparisonId: number, context: DotRuns): void {
    this.#peerHasSeen = { comparisonId, context };
  }

  /** Not all rows of others find room here: what they have seen does not count. */
  refused(): void {
    this.#peerHasSeen = undefined;
  }

  /** A comparison is over, and all rows of the other node are here: what it had seen before counts from now on. */
  seenBefore(comparisonId: number): DotRuns {
    const peerHasSeen = this.#peerHasSeen;
    if (peerHasSeen?.comparisonId !== comparisonId) return [];
    this.#peerHasSeen = undefined;
    this.#learntAt = this.#step;
    this.#learntTick = this.#tick;
    this.#hasMissed = false;
    return peerHasSeen.context;
  }

  save(): SavedForgetting {
    return {
      beforeMs: this.#beforeMs,
      earlyMs: this.#earlyMs,
      forgottenMs: this.#forgottenMs,
      step: this.#step,
      learntAt: this.#learntAt,
      tick: this.#tick,
      learntTick: this.#learntTick,
      hasMissed: this.#hasMissed,
      peerHasSeen: this.#peerHasSeen,
    };
  }

  restore(saved: SavedForgetting): void {
    const { beforeMs, earlyMs, forgottenMs, step, learntAt, peerHasSeen } = saved;
    this.#tick = saved.tick;
    this.#learntTick = saved.learntTick;
    this.#hasMissed = saved.hasMissed;
    this.#beforeMs = beforeMs;
    this.#earlyMs = earlyMs;
    this.#forgottenMs = forgottenMs;
    this.#step = step;
    this.#learntAt = learntAt;
    this.#peerHasSeen = peerHasSeen;
  }
}
