/**
 * Records whether, and how, a node has found its cluster.
 *
 * Invariant: `"joined"` and `"first"` are final, and `"alone"` can change to either. After it has
 * received a member list, a node can only become `"joined"`, because the listed members may hold
 * leases. Readiness does not prove that the node knows every member: each wait is limited.
 * @module
 */
import { earlier, later, NEVER } from "../../../core/kernel/index.ts";
import type { Instant, Rng } from "../../../core/kernel/index.ts";

/**
 * How a node became ready: it has `joined` other members, it is the `first` node of its cluster, or
 * it is `alone` because no seed answered within `aloneAfterMs`.
 */
export type ReadyBy = "joined" | "first" | "alone";

/**
 * How much of its cluster a node knows.
 * - `provisional`: the node is not ready, and the members that it knows may be only a fragment.
 * - `incomplete`: the node has no member list, is alone, or has recently given up on instances.
 * - `complete`: the node waits for no instance. Silent seeds do not count after a join.
 */
export type Coverage = "provisional" | "incomplete" | "complete";

export interface VerdictEffects {
  /** `isMerged` is true if the node may have assembled its members from several partial lists. */
  ready(by: ReadyBy, isMerged: boolean): void;
}

export interface Step<Effects = VerdictEffects> {
  readonly now: Instant;
  readonly rng: Rng;
  readonly effects: Effects;
}

export class Verdict {
  by: ReadyBy | undefined;
  /** Whether another member has sent its whole member list. */
  hasList = false;
  aloneAt: Instant = NEVER;
  /** Until this time, instances that the node has stopped waiting for may still be running. */
  unreachedUntil: number = -Infinity;
  /** Set if the node has refused its cluster, and therefore never becomes ready. */
  isRefused = false;
  readonly #hasProvider: boolean;
  #isMerged = false;
  /** The sender of the latest list, while the node waits for seeds that all lists have lacked. */
  #uncertain: { readonly from: string; readonly until: Instant } | undefined;

  constructor(hasProvider: boolean) {
    this.#hasProvider = hasProvider;
  }

  get deadline(): Instant {
    return this.isRefused ? NEVER : earlier(this.aloneAt, this.#uncertain?.until ?? NEVER);
  }

  get #isFinal(): boolean {
    return this.by === "joined" || this.by === "first";
  }

  coverage(now: Instant): Coverage {
    const isFragment = this.#hasProvider || this.#uncertain !== undefined;
    if (this.by === undefined) return isFragment ? "provisional" : "incomplete";
    return this.by === "alone" || now < this.unreachedUntil ? "incomplete" : "complete";
  }

  /** `waitMs` returns how long the seeds that the list lacks may take to answer. */
  onList(from: string, waitMs: () => number, { now, effects }: Step): void {
    if (this.isRefused) return;
    this.hasList = true;
    if (from === this.#uncertain?.from || this.#isFinal) return;
    this.#isMerged ||= this.#uncertain !== undefined;
    const until = later(now, waitMs());
    if (until === now) return this.become("joined", effects);
    this.#uncertain = { from, until: earlier(until, this.#uncertain?.until ?? NEVER) };
  }

  become(wanted: ReadyBy, effects: VerdictEffects): void {
    // A list that may be incomplete still counts as a join, even if its members have left since.
    const by = this.#uncertain === undefined ? wanted : "joined";
    if (this.isRefused || by === this.by || this.#isFinal) return;
    this.by = by;
    this.hasList ||= by === "joined";
    this.aloneAt = NEVER;
    this.#uncertain = undefined;
    effects.ready(by, by === "joined" && (this.#hasProvider || this.#isMerged));
  }
}
