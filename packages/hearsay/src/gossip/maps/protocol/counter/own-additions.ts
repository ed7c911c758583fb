/**
 * Tracks what this process has added to a counter, and how much of that each other node had
 * received at its last contact.
 *
 *     added  0 ──── 7 ───────────────── 12
 *                   └ bob, long ago     └ cee, just now        bob's side of a partition lacks 5
 *
 * A process needs this information after a partition, if the other nodes have compacted its sum in
 * the meantime.
 * @module
 */

/**
 * The maximum number of nodes for which a counter remembers which additions they have received.
 * Beyond the limit, the node that has been silent longest counts as lost.
 */
const MAX_RECEIVERS = 4096;
/** Several lost nodes are remembered, because the most recently lost node may come back. */
const LOST_NODES = 16;

/**
 * The number of tickets that are kept for confirmations. Older tickets can be dropped, because a
 * later confirmation covers the earlier additions.
 */
const UNCONFIRMED = 64;

/** The count and the sum of the additions up to some moment. */
type Added = readonly [count: number, sum: number];
type Received = readonly [added: number, atMs: number];

export class OwnAdditions {
  /** The names of this replica's last two sums, with the latest sum first. */
  sums: readonly string[] = [];
  /** The additions that the application has made in this process. */
  added: Added = [0, 0];
  /** The furthest point in the additions that any other node is known to have received. */
  private shared: Added = [0, 0];
  /** For each ticket, the additions that had been made when the ticket was sent. */
  private readonly tickets = new Map<number, Added>();
  /** `receivers` and `lost` are both ordered by last contact, with the most recent node last. */
  private readonly receivers = new Map<string, Received>();
  private readonly lost = new Map<string, number>();
  /** The amount that had reached the node that was most recently evicted from `lost`. */
  private ofEarlier = 0;

  /** Records that all additions so far are being sent to nodes that will confirm this ticket. */
  sent(ticket: number): void {
    this.tickets.set(ticket, this.added);
    const [oldest = ticket] = this.tickets.keys();
    if (this.tickets.size > UNCONFIRMED) this.tickets.delete(oldest);
  }

  /**
   * Records that a node has the additions that were sent with `ticket`, or all additions so far if
   * there is no ticket.
   */
  received(node: string, wallMs: number, lostAfterMs: number, ticket?: number): void {
    const added = ticket === undefined ? this.added : this.tickets.get(ticket);
    if (added === undefined || added[0] === 0) return;
    if (added[0] > this.shared[0]) this.shared = added;
    this.lost.delete(node);
    this.receivers.delete(node);
    this.receivers.set(node, [this.shared[1], wallMs]);
    this.#noteLost(wallMs, lostAfterMs);
  }

  /**
   * The amount added since the last contact with an unreachable node, or the whole amount if no
   * node is unreachable.
   */
  sinceSeparation(wallMs: number, lostAfterMs: number): number {
    this.#noteLost(wallMs, lostAfterMs);
    return this.added[1] - ([...this.lost.values()].at(-1) ?? this.ofEarlier);
  }

  /** Marks the nodes that have received nothing for `lostAfterMs` as lost. */
  #noteLost(wallMs: number, lostAfterMs: number): void {
    for (const [node, [added, atMs]] of this.receivers) {
      if (wallMs - atMs < lostAfterMs && this.receivers.size <= MAX_RECEIVERS) break;
      this.receivers.delete(node);
      this.lost.set(node, added);
    }
    for (const [node, added] of this.lost) {
      if (this.lost.size <= LOST_NODES) break;
      this.lost.delete(node);
      this.ofEarlier = added;
    }
  }
}
