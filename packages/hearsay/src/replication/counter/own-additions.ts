/**
 * What this process has added to a counter, and how much of it other nodes had received at their last contact.
 *
 *     added  0 ──── 7 ───────────────── 12
 *                   └ bob, long ago     └ cee, just now        bob's side of a separation lacks 5
 *
 * A process needs this when it returns and finds that the others have folded its sum.
 * @module
 */

/** Nodes of which a counter remembers what they have received. Beyond it, the one silent for longest counts as lost. */
const MAX_RECEIVERS = 4096;
/** Several lost nodes are remembered, because the last one may come back. */
const LOST_NODES = 16;

type Received = readonly [added: number, atMs: number];

export interface SavedOwnAdditions {
  readonly added: number;
  readonly received: readonly (readonly [holder: string, received: Received])[];
  readonly lost: readonly (readonly [holder: string, added: number])[];
  readonly ofEarlier: number;
}

export class OwnAdditions {
  readonly #lostAfterMs: number;
  #added = 0;
  /** In both, the node with the latest contact is the last. */
  readonly #received = new Map<string, Received>();
  readonly #lost = new Map<string, number>();
  /** What a node had received that was lost before those. */
  #ofEarlier = 0;

  /** A node that has received nothing for `lostAfterMs` is lost. */
  constructor(lostAfterMs: number) {
    this.#lostAfterMs = lostAfterMs;
  }

  add(amount: number): void {
    this.#added += amount;
  }

  /** Another node has all additions so far. */
  received(holder: string, wallMs: number): void {
    this.#lost.delete(holder);
    this.#received.delete(holder);
    this.#received.set(holder, [this.#added, wallMs]);
    this.#noteLost(wallMs);
  }

  /** What was added since the last contact with a node that is lost; everything, if none is. */
  sinceSeparation(wallMs: number): number {
    this.#noteLost(wallMs);
    return this.#added - ([...this.#lost.values()].at(-1) ?? this.#ofEarlier);
  }

  #noteLost(wallMs: number): void {
    for (const [holder, [added, atMs]] of this.#received) {
      if (wallMs - atMs < this.#lostAfterMs && this.#received.size <= MAX_RECEIVERS) break;
      this.#received.delete(holder);
      this.#lost.set(holder, added);
    }
    for (const [holder, added] of this.#lost) {
      if (this.#lost.size <= LOST_NODES) break;
      this.#lost.delete(holder);
      this.#ofEarlier = added;
    }
  }

  save(): SavedOwnAdditions {
    const [received, lost] = [[...this.#received], [...this.#lost]];
    return { added: this.#added, received, lost, ofEarlier: this.#ofEarlier };
  }

  restore({ added, received, lost, ofEarlier }: SavedOwnAdditions): void {
    this.#added = added;
    for (const [holder, what] of received) this.#received.set(holder, what);
    for (const [holder, what] of lost) this.#lost.set(holder, what);
    this.#ofEarlier = ofEarlier;
  }
}
