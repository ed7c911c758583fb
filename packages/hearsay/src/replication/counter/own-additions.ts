/**
 * What this process has added to a counter, and how much of it other nodes had received at their last contact.
 *
 *     added  0 ──── 7 ───────────────── 12
 *                   └ bob, long ago     └ cee, just now        bob's side of a separation lacks 5
 *
 * A process needs this when it returns and finds that the others have folded its sum.
 * @module
 */

/**
 * Nodes of which a counter remembers what they have received. Beyond it, the one silent for longest
 * counts as lost. Four times a cluster of 1,000.
 */
const MAX_RECEIVERS = 4096;
/** Several lost nodes are remembered, because the last one may come back. The number is our choice. */
const LOST_NODES = 16;

/** Changes that may still be confirmed. A later confirmation covers the earlier ones. */
const UNCONFIRMED = 64;

/** The additions up to some moment: how many, and their sum. */
export type Added = readonly [count: number, sum: number];
type Received = readonly [added: number, atMs: number];

export interface SavedOwnAdditions {
  readonly shared: Added;
  readonly sent: readonly (readonly [ticket: number, added: Added])[];
  readonly received: readonly (readonly [node: string, received: Received])[];
  readonly lost: readonly (readonly [node: string, added: number])[];
  readonly ofEarlier: number;
}

export class OwnAdditions {
  readonly #lostAfterMs: number;
  readonly #added: () => Added;
  /** The most that any other node is known to have. */
  #shared: Added = [0, 0];
  /** By ticket. */
  readonly #sent = new Map<number, Added>();
  /** In both, the node with the latest contact is the last. */
  readonly #received = new Map<string, Received>();
  readonly #lost = new Map<string, number>();
  /** What a node had received that was lost before those. */
  #ofEarlier = 0;

  /** A node that has received nothing for `lostAfterMs` is lost. */
  constructor(added: () => Added, lostAfterMs: number) {
    this.#added = added;
    this.#lostAfterMs = lostAfterMs;
  }

  /** All additions so far are sent to nodes that will confirm this ticket. */
  sent(ticket: number): void {
    this.#sent.set(ticket, this.#added());
    const [oldest = ticket] = this.#sent.keys();
    if (this.#sent.size > UNCONFIRMED) this.#sent.delete(oldest);
  }

  /** Another node has what was sent with a ticket; without a ticket, all additions so far. */
  received(node: string, wallMs: number, ticket?: number): void {
    const added = ticket === undefined ? this.#added() : this.#sent.get(ticket);
    if (added === undefined || added[0] === 0) return;
    if (added[0] > this.#shared[0]) this.#shared = added;
    this.#lost.delete(node);
    this.#received.delete(node);
    this.#received.set(node, [this.#shared[1], wallMs]);
    this.#noteLost(wallMs);
  }

  /** What was added since the last contact with a node that is lost; everything, if none is. */
  sinceSeparation(wallMs: number): number {
    this.#noteLost(wallMs);
    return this.#added()[1] - ([...this.#lost.values()].at(-1) ?? this.#ofEarlier);
  }

  #noteLost(wallMs: number): void {
    for (const [node, [added, atMs]] of this.#received) {
      if (wallMs - atMs < this.#lostAfterMs && this.#received.size <= MAX_RECEIVERS) break;
      this.#received.delete(node);
      this.#lost.set(node, added);
    }
    for (const [node, added] of this.#lost) {
      if (this.#lost.size <= LOST_NODES) break;
      this.#lost.delete(node);
      this.#ofEarlier = added;
    }
  }

  save(): SavedOwnAdditions {
    const [sent, received, lost] = [[...this.#sent], [...this.#received], [...this.#lost]];
    return {
      shared: this.#shared,
      sent,
      received,
      lost,
      ofEarlier: this.#ofEarlier,
    };
  }

  restore({ shared, sent, received, lost, ofEarlier }: SavedOwnAdditions): void {
    this.#shared = shared;
    for (const [ticket, what] of sent) this.#sent.set(ticket, what);
    for (const [node, what] of received) this.#received.set(node, what);
    for (const [node, what] of lost) this.#lost.set(node, what);
    this.#ofEarlier = ofEarlier;
  }
}
