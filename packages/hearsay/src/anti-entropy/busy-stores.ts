/**
 * The stores that get so many changes that some are always on their way. A comparison finds these missing and sends them a second
 * time, so such a store is compared less often.
 * @module
 */

/** A store that gets so many bytes of changes in a round is busy. About 500 small writes. */
const BUSY_BYTES: number = 64 << 10;
/**
 * A busy store is compared once in so many rounds. It saves most of the cost, and a lost change
 * still comes within seconds.
 */
const BUSY_ROUNDS = 4;

type Counts = readonly (readonly [store: string, count: number])[];

export interface SavedBusyStores {
  readonly bytes: Counts;
  readonly rounds: Counts;
}

export class BusyStores {
  /** Of the changes that have come in this round. */
  #bytes = new Map<string, number>();
  /** For each busy store, the rounds since it was compared. */
  #rounds = new Map<string, number>();

  has(store: string): boolean {
    return this.#rounds.has(store);
  }

  /** Whether a busy store has waited long enough. */
  isDue(store: string): boolean {
    return (this.#rounds.get(store) ?? 0) >= BUSY_ROUNDS;
  }

  count(store: string, bytes: number): void {
    this.#bytes.set(store, (this.#bytes.get(store) ?? 0) + bytes);
  }

  compared(store: string): void {
    if (this.has(store)) this.#rounds.set(store, 0);
  }

  nextRound(): void {
    const before = this.#rounds;
    this.#rounds = new Map();
    for (const [store, bytes] of this.#bytes) {
      if (bytes >= BUSY_BYTES) this.#rounds.set(store, (before.get(store) ?? 0) + 1);
    }
    this.#bytes.clear();
  }

  save(): SavedBusyStores {
    return { bytes: [...this.#bytes], rounds: [...this.#rounds] };
  }

  restore({ bytes, rounds }: SavedBusyStores): void {
    this.#bytes = new Map(bytes);
    this.#rounds = new Map(rounds);
  }
}
