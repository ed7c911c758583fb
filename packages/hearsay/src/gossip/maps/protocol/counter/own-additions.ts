/**
 * What this process has added to a counter, and how much of it other nodes had received at their last contact.
 *
 *     added  0 ──── 7 ───────────────── 12
 *                   └ bob, long ago     └ cee, just now        bob's side of a separation lacks 5
 *
 * A process needs this after a partition, if the other nodes have folded its sum meanwhile.
 * @module
 */

/**
 * Nodes for which a counter remembers which additions they have received. Beyond the limit, the
 * node that has been silent longest counts as lost.
 */
const MAX_RECEIVERS = 4096;
/** Several lost nodes are remembered, because the last one may come back. */
const LOST_NODES = 16;

/** Changes that may still be confirmed. A later confirmation covers the earlier ones. */
const UNCONFIRMED = 64;

/** The additions up to some moment: how many, and their sum. */
type Added = readonly [count: number, sum: number];
type Received = readonly [added: number, atMs: number];

export class OwnAdditions {
  /** The names of this replica's last two sums, the latest first. */
  sums: readonly string[] = [];
  /** What the program has added here. */
  added: Added = [0, 0];
  /** The most that any other node is known to have. */
  private shared: Added = [0, 0];
  /** By ticket. */
  private readonly tickets = new Map<number, Added>();
  /** In both, the node with the latest contact is the last. */
  private readonly receivers = new Map<string, Received>();
  private readonly lost = new Map<string, number>();
  /** What a node had received that was lost before those. */
  private ofEarlier = 0;

  /** All additions so far are sent to nodes that will confirm this ticket. */
  sent(ticket: number): void {
    this.tickets.set(ticket, this.added);
    const [oldest = ticket] = this.tickets.keys();
    if (this.tickets.size > UNCONFIRMED) this.tickets.delete(oldest);
  }

  /** Another node has what was sent with a ticket; without a ticket, all additions so far. */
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

  /** A node that has received nothing for `lostAfterMs` is lost. */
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
