/**
 * The departed seeds that healing does not look for: those that have left gracefully, and dead
 * members that the program had joined explicitly. Such a seed may restart without finding a member,
 * and then gathers all new instances in a second cluster.
 *
 * Invariant: a few members call the seeds until a member lives at each of these addresses again.
 * @see docs/protocols/bootstrap.md#seeds-that-leave
 * @module
 */
import { earlier, later, LazySet, NEVER, SEED_CALL_MS } from "../../../core/kernel/index.ts";
import type { Address, Instant } from "../../../core/kernel/index.ts";

/** The members with the lowest addresses call, so the load on a seed is constant. */
const CALLERS = 3;

export class DepartedSeeds {
  deadline: Instant = NEVER;
  readonly #self: Address;
  readonly #addresses = new LazySet<Address>();
  /** A caller never gives way to a newcomer, because the newcomer has not seen the seed leave. */
  #isCaller = false;

  constructor(self: Address) {
    this.#self = self;
  }

  /** Any departure may have been that of a caller, which this node must then replace. */
  onMemberGone(departedSeed: Address | undefined, now: Instant): void {
    if (departedSeed !== undefined) this.#addresses.add(departedSeed);
    if (this.#addresses.size > 0) this.deadline = earlier(this.deadline, later(now, SEED_CALL_MS));
  }

  /** Call it at the deadline. Returns whether this node must call the seeds now. */
  takeCall(seeds: readonly Address[], members: readonly Address[], now: Instant): boolean {
    for (const address of this.#addresses)
      if (members.includes(address) || !seeds.includes(address)) this.#addresses.delete(address);
    const rank = members.filter((address) => address < this.#self).length;
    this.#isCaller = this.#addresses.size > 0 && (this.#isCaller || rank < CALLERS);
    this.deadline = this.#isCaller ? later(now, SEED_CALL_MS) : NEVER;
    return this.#isCaller;
  }
}
