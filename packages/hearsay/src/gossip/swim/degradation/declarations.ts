/**
 * Tracks which members have declared themselves degraded, and decides which of them the cluster
 * avoids.
 * @see docs/protocols/degradation.md
 * @module
 */
import { LazyMap } from "../../../core/kernel/index.ts";
import type { Member } from "../members/member.ts";
import { conditionIn } from "../tags.ts";
import type { DegradedReason } from "../tags.ts";

/** A member that is alive, but too slow or too unreliable to be given work. */
export interface DegradedMember {
  /** The name of the member. */
  readonly name: string;
  /** Why the member considers itself degraded. */
  readonly reason: DegradedReason;
  /**
   * Whether the cluster moves work away from the member. It is `false` if too many members are
   * degraded, or if any member does not support degradation.
   */
  readonly isAvoided: boolean;
}

const NO_NAMES: ReadonlySet<string> = /* @__PURE__ */ new Set();

export class Declarations {
  /** The reason that each live, degraded member has declared. */
  readonly reasons: LazyMap<string, DegradedReason> = new LazyMap();
  private counted: ReadonlySet<string> | undefined;
  /** The members that do not support declarations, and whether each is live. */
  private readonly unaware = new LazyMap<string, boolean>();
  private isStale = false;
  readonly #mayDegrade: boolean;

  constructor(mayDegrade = false) {
    this.#mayDegrade = mayDegrade;
  }

  get isEnabled(): boolean {
    return this.#mayDegrade && this.isSupported;
  }

  get names(): ReadonlySet<string> {
    return this.counted ?? NO_NAMES;
  }

  /**
   * Whether this node may declare itself degraded. A member without support would report the
   * declaration as a change of tags. Dead members count too, because a degraded node often mistakes
   * live members for dead.
   */
  get isSupported(): boolean {
    return this.unaware.size === 0;
  }

  handleMember({ name, state, meta }: Pick<Member, "name" | "state" | "meta">): void {
    const condition = conditionIn(meta);
    const isLive = state === "alive" || state === "suspect";
    if (condition === undefined && state !== "left") this.unaware.set(name, isLive);
    else this.unaware.delete(name);
    if (!isLive || condition === undefined || condition === "healthy") this.reasons.delete(name);
    else this.reasons.set(name, condition);
    this.isStale = this.reasons.size > 0 || this.counted !== undefined;
  }

  handleForgotten(name: string): void {
    this.unaware.delete(name);
  }

  /** Updates `names` for this number of live members, and returns whether it has changed. */
  settle(liveCount: number): boolean {
    if (!this.isStale) return false;
    this.isStale = false;
    const { names } = this;
    const next = [...this.unaware.values()].includes(true) ? [] : this.#capped(liveCount);
    if (next.length === names.size && next.every((name) => names.has(name))) return false;
    this.counted = next.length === 0 ? undefined : new Set(next);
    return true;
  }

  #capped(liveCount: number): string[] {
    const { reasons } = this;
    // If most members are degraded, the whole cluster is overloaded, and moving work would make
    // that worse. A node that is partitioned from all others is exempt from this rule, so that its
    // state is unchanged when it reconnects.
    if (liveCount > 1 && 2 * reasons.size > liveCount) return [];
    const rank = (name: string): number => (reasons.get(name) === "network" ? 0 : 1);
    return [...reasons.keys()]
      .sort((a, b) => rank(a) - rank(b) || (a < b ? -1 : 1))
      .slice(0, Math.max(1, Math.floor(liveCount / 3)));
  }
}
