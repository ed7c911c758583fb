/**
 * Lost members: members that were declared dead, and that this node still tries to reach.
 *
 *     dead ──▶ lost ──▶ alive again, left, or at another address: removed
 *                └───── reconnectTimeoutMs is over, or too many: the oldest are removed, except the last few
 *
 * The member table forgets dead members within minutes; this list keeps the other half of the
 * cluster during a long partition. The last few never expire: a node that lost all others still has
 * addresses to contact.
 * @see docs/protocols/healing.md
 * @module
 */
import { LazyMap } from "../../../core/kernel/index.ts";
import type { Address, Incarnation, Instant } from "../../../core/kernel/index.ts";
import type { MembershipConfig } from "../config.ts";
import { aliveClaimAt } from "./member.ts";
import type { Member, StateMember } from "./member.ts";

export type LostMembersConfig = Pick<MembershipConfig, "maxLost" | "reconnectTimeoutMs">;

/** A member that died and may come back. */
export interface LostMember {
  readonly name: string;
  readonly address: Address;
  readonly incarnation: Incarnation;
  readonly lostAt: Instant;
  /** The number of attempts to reach the member, and the time of the last attempt. */
  readonly tries: number;
  readonly triedAt: Instant | undefined;
}

/** So many never expire. Enough that one probably returns, and few enough to contact for ever. */
const KEPT_LOST = 5;

export class LostMembers {
  readonly #config: LostMembersConfig;
  /** In the order of the next attempts. */
  private readonly byName = new LazyMap<string, LostMember>();
  /** Number of deaths so far. */
  losses = 0;

  constructor(config: LostMembersConfig) {
    this.#config = config;
  }

  get size(): number {
    return this.byName.size;
  }

  get(name: string): LostMember | undefined {
    return this.byName.get(name);
  }

  /** Adds a dead member. Returns whether the longest lost one was evicted for it. */
  add({ name, address, incarnation }: Member, now: Instant): boolean {
    this.losses++;
    this.byName.delete(name);
    const fresh = { name, address, incarnation, lostAt: now, tries: 0, triedAt: undefined };
    this.byName.set(name, fresh);
    if (this.byName.size <= this.#config.maxLost) return false;
    let longest = fresh as LostMember;
    for (const lost of this.byName.values()) if (lost.lostAt < longest.lostAt) longest = lost;
    return this.byName.delete(longest.name);
  }

  /** The member has returned or left, so it is no longer contacted. */
  remove(name: string): boolean {
    return this.byName.delete(name);
  }

  /** Up to `count` members to contact now, in round-robin order. */
  take(count: number, now: Instant): LostMember[] {
    const { reconnectTimeoutMs } = this.#config;
    const taken: LostMember[] = [];
    const waiting = [...this.byName.values()];
    for (const lost of waiting) {
      if (taken.length >= count) break;
      this.byName.delete(lost.name);
      const isOld = now - lost.lostAt > reconnectTimeoutMs;
      if (isOld && this.byName.size >= KEPT_LOST) continue;
      const tried = { ...lost, tries: lost.tries + 1, triedAt: now };
      this.byName.set(lost.name, tried);
      taken.push(tried);
    }
    return taken;
  }

  /**
   * The lost members as dead rows for a state exchange. A node that considers one alive then
   * suspects it, so it refutes. The rows have this node's versions, because peers check those of
   * dead members, too.
   */
  rows(versions: Uint8Array): StateMember[] {
    return [...this.byName.values()].map(({ name, address, incarnation }) => {
      return {
        aliveClaim: aliveClaimAt(name, address, incarnation, versions),
        incarnation,
        state: "dead",
      };
    });
  }
}
