/**
 * Announces a node that has just joined to all members of a small cluster, because its keys have
 * two owners until every member knows it. After joining, the node exchanges its member list with
 * each member, and for a while also with each further member that it learns of.
 *
 * Gossip sends each update a few times, to members chosen at random. In a small cluster, it misses
 * a member once in a few hundred joins. That member learns of the node only at the next push/pull,
 * up to 30 s later. In larger clusters, an update is sent more often.
 * @module
 */
import { CONVERGENCE_MS, later, LazySet } from "../../../core/kernel/index.ts";
import type { Instant } from "../../../core/kernel/index.ts";
import { isLiveMember } from "../../../cluster/ownership/index.ts";
import { noop } from "../../../runtime/noop.ts";
import type { AskingContext } from "./ring-context.ts";

/**
 * The maximum number of members with which a joining node exchanges its member list directly. A
 * node that joins a cluster with more members relies on gossip alone, because from ten members on,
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

  joined(): void {
    this.#contacted.clear();
    this.#isNewUntil = later(this.#rings.clock.now(), CONVERGENCE_MS);
    this.memberAdded();
  }

  /** Called when the node has learned of another member. */
  memberAdded(): void {
    if (this.#isWaiting || this.#rings.clock.now() > this.#isNewUntil) return;
    this.#isWaiting = true;
    // Defer the exchange, because one push/pull adds many members in the same event-loop iteration.
    void Promise.resolve().then(() => {
      this.#isWaiting = false;
      this.#exchange();
    });
  }

  #exchange(): void {
    const { self, host } = this.#rings;
    const membership = host.running?.membership;
    // Check the count first, because this runs for each new member, and `members()` copies and
    // sorts all members.
    if (membership === undefined || membership.aliveCount - 1 > MAX_JOIN_EXCHANGES) return;
    const others = membership
      .members()
      .filter((member) => member.name !== self && isLiveMember(member));
    if (others.length > MAX_JOIN_EXCHANGES) return;
    const uncontacted = others.filter(({ name }) => !this.#contacted.has(name));
    for (const { name } of uncontacted) this.#contacted.add(name);
    const addresses = uncontacted.map(({ address }) => address);
    if (addresses.length === 0) return;
    // Failures are ignored, because an unreachable member either learns of this node by gossip or
    // is soon suspected.
    host.request("membership", (id) => ({ type: "join", id, addresses })).catch(noop);
  }
}
