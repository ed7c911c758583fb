/**
 * The list of members that died or left recently. It outlasts their rows in the member table.
 *
 *     dead, left ──gossipToTheDeadMs──▶ listed only here ──goneMs, or a rejoin──▶ not listed
 *
 * Only the application reads this list; the protocol does not.
 * @module
 */
import { LazyMap, NO_PEER } from "../../../core/kernel/index.ts";
import type { Incarnation, Instant } from "../../../core/kernel/index.ts";
import type { MembershipConfig } from "../config.ts";
import type { Reason } from "../reasons.ts";
import { viewOf } from "./member.ts";
import type { Member, MemberView } from "./member.ts";

export type GoneMembersConfig = Pick<MembershipConfig, "maxGone" | "goneMs">;

/** A member as it was when it was forgotten. */
type GoneMember = Pick<
  Member,
  "aliveClaim" | "address" | "incarnation" | "state" | "stateChangedAt" | "reason"
> & {
  /** Set if an operator has hidden the member. */
  readonly pruned?: true;
};

export class GoneMembers {
  readonly #config: GoneMembersConfig;
  /** The members, in the order in which the table forgot them. */
  private readonly byName = new LazyMap<string, GoneMember>();

  constructor(config: GoneMembersConfig) {
    this.#config = config;
  }

  get size(): number {
    return this.byName.size;
  }

  /**
   * Adds a member that the table has forgotten. Returns whether the oldest entry was evicted to
   * stay within the limit.
   */
  add(
    { aliveClaim, address, incarnation, state, stateChangedAt, reason }: Member,
    now: Instant,
  ): boolean {
    const pruned = this.isPruned(aliveClaim.node) && ({ pruned: true } as const);
    this.byName.delete(aliveClaim.node);
    const gone = { aliveClaim, address, incarnation, state, stateChangedAt, reason, ...pruned };
    this.byName.set(aliveClaim.node, gone);
    for (const [oldest, { stateChangedAt: since }] of this.byName) {
      if (now - since <= this.#config.goneMs) break;
      this.byName.delete(oldest);
    }
    const [oldest] = this.byName.keys();
    return this.byName.size > this.#config.maxGone && this.byName.delete(oldest as string);
  }

  /** Removes a member that has rejoined. */
  remove(name: string): void {
    this.byName.delete(name);
  }

  /**
   * Marks a dead member as left, because its leave has arrived late or an operator has removed it.
   */
  depart(name: string, incarnation: Incarnation, reason: Reason, now: Instant): void {
    const gone = this.byName.get(name);
    if (gone === undefined || gone.state === "left") return;
    this.byName.set(name, { ...gone, incarnation, state: "left", stateChangedAt: now, reason });
  }

  /**
   * Hides a member, even if it is still in the member table. The member is listed again when it
   * rejoins.
   */
  prune(name: string, member: Member | undefined, now: Instant): void {
    if (member !== undefined) this.add(member, now);
    const gone = this.byName.get(name);
    if (gone !== undefined) this.byName.set(name, { ...gone, pruned: true });
  }

  isPruned(name: string): boolean {
    return this.byName.get(name)?.pruned === true;
  }

  get(name: string, now: Instant): MemberView | undefined {
    const gone = this.byName.get(name);
    return gone !== undefined && this.#isListed(gone, now) ? goneView(gone) : undefined;
  }

  /** Returns all listed members, in no particular order. */
  all(now: Instant): MemberView[] {
    return [...this.byName.values()].filter((gone) => this.#isListed(gone, now)).map(goneView);
  }

  #isListed({ stateChangedAt, pruned }: GoneMember, now: Instant): boolean {
    return pruned !== true && now - stateChangedAt <= this.#config.goneMs;
  }
}

function goneView(gone: GoneMember): MemberView {
  const { aliveClaim } = gone;
  const { node: name, meta, versions } = aliveClaim;
  return viewOf({ ...gone, name, meta, versions, peer: NO_PEER });
}
