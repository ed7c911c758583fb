/**
 * The latches on which rings, maps, channels and presence wait until the node has found its
 * cluster. The effects of the machine `Bootstrap` resolve them.
 * @module
 */
import { Latch, later } from "../../../core/kernel/index.ts";
import type { AbortOptions, NodeEvent } from "../../../core/kernel/index.ts";
import type { MemberEvent } from "../../swim/index.ts";
import type { Subsystem } from "../../../runtime/subsystem/subsystem.ts";
import type { Clock } from "../../../runtime/host/clock.ts";
import { FIRST_JOIN_MS } from "../protocol/index.ts";
import type { Coverage, ReadyBy } from "../protocol/index.ts";
import type { BootstrapRunner } from "./bootstrap-runner.ts";

export { FIRST_JOIN_MS } from "../protocol/index.ts";
export type { ReadyBy } from "../protocol/index.ts";

export interface ReadinessDependencies {
  readonly clock: Clock;
  readonly hasDiscovery: boolean;
  /** Returns `undefined` unless the node is running. */
  readonly runner: () => BootstrapRunner | undefined;
  readonly emit: (event: ReadyEvent) => void;
  /** Called when the node becomes ready, or is no longer alone. */
  readonly changed: (isMerged: boolean) => void;
}

/**
 * How long maps wait for the `seeds` of a node without discovery. It is one second longer than the
 * wait for the first join.
 */
const SEEDS_WAIT_MS = FIRST_JOIN_MS + 1000;

export class Readiness implements Subsystem {
  /**
   * Set when a node that is shutting down looks for a successor. Hand-overs wait for this promise.
   */
  successorSearch: Promise<void> | undefined;
  /**
   * Set by `close`. Resolves when a slow successor must no longer delay the close hooks, and thus
   * the hand-over of votes.
   */
  successorOverdue: Promise<unknown> | undefined;
  readonly #dependencies: ReadinessDependencies;
  readonly #latch = new Latch();
  readonly #contacted = new Latch();
  #by: ReadyBy | undefined;
  /** A decision that precedes `start` is held back until the earlier subsystems have started. */
  #early: ReadyBy | undefined;
  #isStarted = false;
  /** Set while the first attempt to join is in progress. */
  #firstJoin: Latch | undefined;
  #cancelFirstJoin: (() => void) | undefined;
  #isClosed = false;

  constructor(dependencies: ReadinessDependencies) {
    this.#dependencies = dependencies;
  }

  /** How the node became ready, or `undefined` if it is not ready yet. */
  get by(): ReadyBy | undefined {
    return this.#by;
  }

  /** Whether the node is not ready, but can still become ready. */
  get isWaiting(): boolean {
    return this.#by === undefined && !this.#isClosed;
  }

  /** How long maps wait for the node to become ready. */
  get maxJoinMs(): number {
    return this.#dependencies.hasDiscovery ? Infinity : SEEDS_WAIT_MS;
  }

  get coverage(): Coverage {
    return this.#dependencies.runner()?.coverage ?? "incomplete";
  }

  async ready(options: AbortOptions): Promise<ReadyBy> {
    await this.#latch.wait(options);
    return this.#by as ReadyBy;
  }

  /**
   * Resolves when the node is ready, or earlier when it has tried to join each instance that
   * discovery lists. Instances that have not answered may still be running, so only work that the
   * database protects may start at that point.
   */
  contacted(): Promise<void> {
    return this.#contacted.wait();
  }

  markContacted(): void {
    this.#contacted.resolve();
  }

  start(): void {
    this.#isStarted = true;
    if (this.#early === undefined) this.#firstJoin = new Latch();
    else this.become(this.#early);
  }

  /**
   * Returns a promise that resolves when the first attempt to join has ended or timed out, or
   * `undefined` if that attempt is not in progress. Until then, a broadcast would reach no member.
   */
  firstJoin(): Promise<void> | undefined {
    if (this.#firstJoin === undefined) return undefined;
    const { clock } = this.#dependencies;
    this.#cancelFirstJoin ??= clock.wake(later(clock.now(), FIRST_JOIN_MS), () => this.tried());
    return this.#firstJoin.wait();
  }

  /** Records that an attempt to join has ended, successfully or not. */
  tried(): void {
    this.#cancelFirstJoin?.();
    this.#firstJoin?.resolve();
    this.#firstJoin = undefined;
  }

  deliver(event: NodeEvent): boolean {
    if (event.type === "join") this.#dependencies.runner()?.memberJoined(event as MemberEvent);
    if (event.type === "leave" || event.type === "fail")
      this.#dependencies.runner()?.memberGone(event as MemberEvent);
    return false;
  }

  /** Rejects all waits with `error`. The node does not become ready afterwards. */
  close(error: Error): void {
    this.#isClosed = true;
    this.#dependencies.runner()?.refuse();
    this.tried();
    this.#latch.reject(error);
    this.#contacted.reject(error);
  }

  become(by: ReadyBy, isMerged = false): void {
    if (this.#isClosed) return;
    if (!this.#isStarted) return void (this.#early = by);
    const before = this.#by;
    this.#by = by;
    this.tried();
    this.#dependencies.changed(isMerged);
    if (before !== undefined) return;
    this.#latch.resolve();
    this.markContacted();
    this.#dependencies.emit({ type: "ready", by });
  }
}

/**
 * The node has found its cluster, so `ready()` resolves and rings assign owners. This event is
 * emitted once.
 */
export interface ReadyEvent {
  readonly type: "ready";
  readonly by: ReadyBy;
}
