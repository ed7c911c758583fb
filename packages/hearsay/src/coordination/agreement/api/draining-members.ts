/**
 * Tracks which members are draining. They will exit soon, so they own keys only if no other member
 * can.
 * @see docs/internals/lifecycle.md
 * @module
 */
import { LazySet, NO_CHANNELS } from "../../../core/kernel/index.ts";
import type { ReadableSet } from "../../../core/kernel/index.ts";
import { isLiveMember } from "../../../cluster/ownership/index.ts";
import { drainStateIn } from "../../../gossip/swim/index.ts";
import type { MemberView } from "../../../gossip/swim/index.ts";

const NONE: ReadonlySet<string> = /* @__PURE__ */ new Set();

export class DrainingMembers {
  readonly #names = new LazySet<string>();

  has(name: string): boolean {
    return this.#names.has(name);
  }

  update(member: MemberView): void {
    const isDraining = isLiveMember(member) && drainStateIn(member.meta) === "draining";
    if (isDraining) this.#names.add(member.name);
    else this.#names.delete(member.name);
  }

  /**
   * Returns the members that give up their keys in rings without a policy. Each node computes the
   * owners of such rings by itself, so this rule must be the same on all nodes: no key moves while
   * the cluster contains a composed node, which has channels but no drain state.
   */
  withoutKeys(members: readonly MemberView[]): ReadableSet<string> {
    const ignoresDrains = (member: MemberView): boolean =>
      isLiveMember(member) &&
      member.channels !== NO_CHANNELS &&
      drainStateIn(member.meta) === undefined;
    return this.#names.size === 0 || members.some(ignoresDrains) ? NONE : this.#names;
  }
}
