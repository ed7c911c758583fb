/**
 * Lost members: members that were declared dead, and that this node still tries to reach.
 *
 *     dead ──▶ lost ──▶ removed when it is alive again, has left, or has another address
 *                └────▶ removed after `reconnectTimeoutMs`, or beyond `maxLost` (oldest first)
 *
 * The member table forgets dead members within minutes, so this list is what remembers the other
 * half of the cluster during a long partition. The last few entries never expire, so that a node
 * that has lost all other members still has addresses to contact.
 * @see docs/protocols/healing.md
 * @module
 */
import { LazyMap, LazySet } from "../../../core/kernel/index.ts";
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

/**
 * The number of lost members that never expire. It is large enough that one of them probably
 * returns, and small enough to keep contacting them forever.
 */
const KEPT_LOST = 5;

export class LostMembers {
  readonly #config: LostMembersConfig;
  /** The names of the lost members, in the order in which they were lost. */
  private readonly byAge = new LazySet<string>();
  /** The lost members, in the order in which they will next be contacted. */
  private readonly byName = new LazyMap<string, LostMember>();
  /** The number of members that have been declared dead so far. */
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

  /**
   * Adds a dead member. Returns whether the member that had been lost the longest was evicted to
   * stay within the limit.
   */
  add({ name, address, incarnation }: Member, now: Instant): boolean {
    this.losses++;
    this.remove(name);
    const fresh = { name, address, incarnation, lostAt: now, tries: 0, triedAt: undefined };
    this.byName.set(name, fresh);
    this.byAge.add(name);
    if (this.byName.size <= this.#config.maxLost) return false;
    return this.remove(this.byAge.values().next().value as string);
  }

  /** Removes a member that has returned or left, so that it is no longer contacted. */
  remove(name: string): boolean {
    this.byAge.delete(name);
    return this.byName.delete(name);
  }

  /** Returns up to `count` members to contact now, in round-robin order. */
  take(count: number, now: Instant): LostMember[] {
    const { reconnectTimeoutMs } = this.#config;
    const taken: LostMember[] = [];
    const waiting = [...this.byName.values()];
    for (const lost of waiting) {
      if (taken.length >= count) break;
      this.byName.delete(lost.name);
      const isOld = now - lost.lostAt > reconnectTimeoutMs;
      if (isOld && this.byName.size >= KEPT_LOST) {
        this.remove(lost.name);
        continue;
      }
      const tried = { ...lost, tries: lost.tries + 1, triedAt: now };
      this.byName.set(lost.name, tried);
      taken.push(tried);
    }
    return taken;
  }

  /**
   * Returns the lost members as dead rows for a state exchange. A peer that considers such a member
   * alive then suspects it, which makes the member refute. The rows carry this node's versions,
   * because peers also check the versions of dead members.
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
