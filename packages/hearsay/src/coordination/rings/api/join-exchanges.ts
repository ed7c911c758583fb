/**
 * Makes a node that has just joined known to all members of a small cluster, because until then two members own its keys.
 *
 *     joined ──▶ exchanges its list of members with each ──▶ and for a while with each that it learns of
 *
 * Gossip sends each update a few times, to members chosen at random. In a small cluster, it
 * misses a member once in a few hundred joins. That member learns of the node at the next
 * push/pull, up to 30 s later. In larger clusters an update is sent more often.
 * @module
 */
import { CONVERGENCE_MS, later, LazySet } from "../../../core/kernel/index.ts";
import type { Instant } from "../../../core/kernel/index.ts";
import { isLiveMember } from "../../../cluster/ownership/index.ts";
import { noop } from "../../../runtime/noop.ts";
import type { AskingContext } from "./ring-context.ts";

/**
 * A node that joins more members than this relies on gossip alone. From ten members on,
 * memberlist's formula doubles the retransmissions.
 */
const MAX_JOIN_EXCHANGES = 9;

export class JoinExchanges {
  readonly #rings: AskingContext;
  readonly #contacted = new LazySet<string>();
  #isNewUntil = -Infinity as Instant;
  #isWaiting = false;

  constructor(rings: AskingContext) {
    this.#rings = rings;
  }

  /** The node has joined others. */
  joined(): void {
    this.#contacted.clear();
    this.#isNewUntil = later(this.#rings.clock.now(), CONVERGENCE_MS);
    this.memberAdded();
  }

  /** The node has learned of another member. */
  memberAdded(): void {
    if (this.#isWaiting || this.#rings.clock.now() > this.#isNewUntil) return;
    this.#isWaiting = true;
    // One push/pull adds many members in the same turn of the event loop.
    void Promise.resolve().then(() => {
      this.#isWaiting = false;
      this.#exchange();
    });
  }

  #exchange(): void {
    const { self, host } = this.#rings;
    const membership = host.running?.membership;
    // Counted first: this runs for each new member, and `members()` copies and sorts all members.
    if (membership === undefined || membership.aliveCount - 1 > MAX_JOIN_EXCHANGES) return;
    const others = membership
      .members()
      .filter((member) => member.name !== self && isLiveMember(member));
    if (others.length > MAX_JOIN_EXCHANGES) return;
    const uncontacted = others.filter(({ name }) => !this.#contacted.has(name));
    for (const { name } of uncontacted) this.#contacted.add(name);
    const addresses = uncontacted.map(({ address }) => address);
    if (addresses.length === 0) return;
    // A member that cannot be reached learns of this node by gossip, or is suspected soon.
    host.request("membership", (id) => ({ type: "join", id, addresses })).catch(noop);
  }
}
