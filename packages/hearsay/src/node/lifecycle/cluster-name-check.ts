/**
 * Finds a member whose cluster name selects other rows in the database than this node's name. The
 * two nodes would take the same lock in different rows.
 * @module
 */
import { otherClusterError } from "../../coordination/database/api/cluster-errors.ts";
import { HearsayError } from "../../core/kernel/index.ts";
import type { Membership, MemberView } from "../../gossip/swim/index.ts";
import { databaseClusterIn } from "../machine/database-clusters.ts";

export class ClusterNameCheck {
  readonly #cluster: string;
  /** The number of alive members when all members were last checked. */
  #checkedCount = 0;

  constructor(cluster = "") {
    this.#cluster = cluster;
  }

  /**
   * Returns the reason why a starting node must not continue after `joined` has joined. The first
   * event of a member list can make the node ready, so the whole list is checked at that event.
   */
  refusal(joined: MemberView, membership: Membership): HearsayError | undefined {
    const members = membership.aliveCount === this.#checkedCount ? [joined] : membership.members();
    this.#checkedCount = membership.aliveCount;
    const expected = this.#cluster;
    for (const { name, state, meta } of members) {
      const received = state === "alive" ? databaseClusterIn(meta) : undefined;
      if (received === undefined || received === expected) continue;
      const message = `this node closes instead of starting, because ${otherClusterError(name, expected, received).message}`;
      return new HearsayError("ERR_OPTION", message, { option: "cluster", expected, received });
    }
    return undefined;
  }
}
