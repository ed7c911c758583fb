/**
 * Tracks whether a node has found its cluster. Rings, maps, channels and presence all wait until it
 * has.
 *
 * Invariant: a node becomes ready at most once, and `"joined"` and `"first"` are final. After it
 * has received a member list, a node can only become `"joined"`, because the listed members may
 * hold leases. Readiness does not prove that the node knows every member: each wait for a seed is
 * limited.
 *
 *     start ──▶ waiting
 *                 ├── another member sends its state ────────▶ ready by "joined"
 *                 ├── there is no seed other than this node ─▶ ready by "first"
 *                 └── no seed answers within aloneAfterMs ───▶ ready by "alone", which later
 *                                                              becomes "joined" or "first"
 * @module
 */
import {
  earlier,
  Latch,
  later,
  NEVER,
  OUTAGE_MS,
  RESPONSE_MS,
  ROUND_TRIP_MS,
} from "../../../core/kernel/index.ts";
import type { AbortOptions, Instant, NodeEvent } from "../../../core/kernel/index.ts";
import type { MemberEvent } from "../../swim/index.ts";
import type { Subsystem } from "../../../runtime/subsystem/subsystem.ts";
import type { Clock } from "../../../runtime/host/clock.ts";
import { noop } from "../../../runtime/noop.ts";

export interface ReadinessDependencies {
  readonly clock: Clock;
  readonly hasSeeds: boolean;
  /** Whether the node uses discovery, which then decides when the node is ready. */
  readonly hasDiscovery: boolean;
  readonly aloneAfterMs: number;
  readonly emit: (event: ReadyEvent) => void;
  /** Called when the node becomes ready, or is no longer alone. */
  readonly changed: () => void;
}

/** How long a broadcast waits for the node's first attempt to join. */
export const FIRST_JOIN_MS: number = 2 * RESPONSE_MS;

/**
 * How long maps wait for the `seeds` of a node without discovery. It is one second longer than the
 * wait for the first join.
 */
const SEEDS_WAIT_MS = FIRST_JOIN_MS + 1000;

/**
 * A seed that has been running for this long has already tried to reach the other seeds, until its
 * exchanges timed out.
 */
const ESTABLISHED_SECONDS = 10;

/**
 * Returns how long a joining node waits for the seeds that are missing from the member list it has
 * received. A list that contains most seeds is very likely the cluster's real list, so one dead
 * seed hardly delays the start, unless the listed seeds have just restarted too.
 *
 * `incarnations` are the incarnation numbers of the listed seeds, which count up from each seed's
 * start time in seconds since 1970. `epoch` is this node's time in the same unit.
 */
export function listWaitMs(seeds: number, incarnations: readonly number[], epoch: number): number {
  if (incarnations.length >= seeds) return 0;
  const isEstablished = incarnations.some((start) => epoch - start > ESTABLISHED_SECONDS);
  return isEstablished && incarnations.length > seeds / 2 ? ROUND_TRIP_MS : FIRST_JOIN_MS;
}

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
  #unreachedUntil = -Infinity;
  #cancel: () => void = noop;
  /** Set while the first attempt to join is in progress. */
  #firstJoin: Latch | undefined;
  #cancelFirstJoin: (() => void) | undefined;
  /**
   * Computes how long to wait for missing seeds. It is set only while the node is joining the
   * seeds.
   */
  #listWaitMs: (() => number) | undefined;
  /**
   * Set while the node waits for seeds that were missing from all member lists so far. It holds the
   * sender of the latest list, and the timer of the wait.
   */
  #uncertain:
    | { readonly from: string; readonly until: Instant; readonly cancel: () => void }
    | undefined;
  /**
   * Whether a second member list has added members before the node was ready, so that the directory
   * must repeat its requests.
   */
  hasSeveralLists = false;
  #hasList = false;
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

  /**
   * Whether the node is not ready, is alone, or has recently given up on listed instances. Silent
   * seeds do not count once the node has joined another member.
   */
  get hasUnreached(): boolean {
    return (
      (this.#by ?? "alone") === "alone" || this.#dependencies.clock.now() < this.#unreachedUntil
    );
  }

  /**
   * Called when discovery stops waiting for listed instances. They count as gone after the same
   * delay as dead members in an outage.
   */
  gaveUp(): void {
    this.#unreachedUntil = this.#dependencies.clock.now() + OUTAGE_MS;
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
    const { clock, hasSeeds, hasDiscovery, aloneAfterMs } = this.#dependencies;
    if (!hasSeeds && !hasDiscovery) return this.become("first");
    if (this.#by === undefined) this.#firstJoin = new Latch();
    if (hasDiscovery || aloneAfterMs === Infinity) return;
    const at = later(clock.now(), aloneAfterMs);
    this.#cancel = clock.wake(at, () => this.become("alone"));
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

  /** Whether another member has sent its whole member list. */
  get hasList(): boolean {
    return this.#hasList || this.#by === "joined";
  }

  /**
   * Whether the node has a member list that may be incomplete, because it may come from a seed that
   * has just restarted.
   */
  get hasUncertainList(): boolean {
    return this.#uncertain !== undefined;
  }

  /**
   * Waits for `joining`. In the meantime, a member list that lacks some seeds makes the node ready
   * only after those seeds have had `waitMs` to answer.
   */
  async awaitSeeds<T>(joining: Promise<T>, waitMs: () => number): Promise<T> {
    this.#listWaitMs = waitMs;
    try {
      return await joining;
    } finally {
      this.#listWaitMs = undefined;
    }
  }

  deliver(event: NodeEvent): boolean {
    if (event.type !== "join" || this.#dependencies.hasDiscovery) return false;
    const from = senderOfList(event as MemberEvent);
    if (from !== undefined) this.onList(from);
    return false;
  }

  /** Called when another member has sent its whole member list. */
  onList(from: string): void {
    if (this.#isClosed) return;
    this.#hasList = true;
    if (from === this.#uncertain?.from || (this.#by ?? "alone") !== "alone") return;
    const { clock } = this.#dependencies;
    const waitMs = this.#listWaitMs?.() ?? 0;
    this.hasSeveralLists ||= this.#uncertain !== undefined;
    if (waitMs === 0) return this.become("joined");
    const until = earlier(later(clock.now(), waitMs), this.#uncertain?.until ?? NEVER);
    this.#uncertain?.cancel();
    this.#uncertain = { from, until, cancel: clock.wake(until, () => this.become("joined")) };
  }

  /** Rejects all waits with `error`. The node does not become ready afterwards. */
  close(error: Error): void {
    this.#isClosed = true;
    this.#cancel();
    this.#uncertain?.cancel();
    this.tried();
    this.#latch.reject(error);
    this.#contacted.reject(error);
  }

  /**
   * Makes the node ready. The reason `alone` can later change to another reason; all other reasons
   * are final.
   */
  become(by: ReadyBy): void {
    if (this.#isClosed) return;
    // A list that may be incomplete still counts as a join, even if its members have left since.
    if (by !== "joined" && this.#uncertain !== undefined) return this.become("joined");
    this.#uncertain?.cancel();
    this.#uncertain = undefined;
    const before = this.#by;
    if (before !== undefined && (before !== "alone" || by === "alone")) return;
    this.#by = by;
    this.#cancel();
    this.tried();
    this.#dependencies.changed();
    if (before !== undefined) return;
    this.#latch.resolve();
    this.markContacted();
    this.#dependencies.emit({ type: "ready", by });
  }
}

/**
 * Returns the sender's address if this member arrived as part of a whole member list, in a state
 * exchange. Gossip carries only individual members.
 */
function senderOfList({ reason, isSelf }: MemberEvent): string | undefined {
  const isListed =
    isSelf !== true && reason.type === "heardAlive" && reason.from.via === "pushPull";
  return isListed ? reason.from.address : undefined;
}

/**
 * How a node became ready: it has `joined` other members, it is the `first` node of its cluster, or
 * it is `alone` because no seed answered within `aloneAfterMs`.
 */
export type ReadyBy = "joined" | "first" | "alone";

/**
 * The node has found its cluster, so `ready()` resolves and rings assign owners. This event is
 * emitted once.
 */
export interface ReadyEvent {
  readonly type: "ready";
  readonly by: ReadyBy;
}
