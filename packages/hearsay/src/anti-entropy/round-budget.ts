/**
 * The limits of one round: answers and bytes. Further requests wait for the next round.
 * @module
 */

export type RoundLimits = {
  readonly maxAnswers: number;
  readonly maxRoundBytes: number;
};

export type SavedRoundBudget = readonly [answers: number, bytes: number];

export class RoundBudget {
  readonly #limits: RoundLimits;
  #answers = 0;
  #bytes = 0;

  constructor(limits: RoundLimits) {
    this.#limits = limits;
  }

  /** A new round. */
  renew(): void {
    this.#answers = 0;
    this.#bytes = 0;
  }

  /** Whether one more answer is allowed that has up to so many bytes; a first one always is. */
  hasRoom(bytes: number): boolean {
    const { maxAnswers, maxRoundBytes } = this.#limits;
    return (
      this.#answers < maxAnswers && (this.#bytes === 0 || this.#bytes + bytes <= maxRoundBytes)
    );
  }

  takeAnswer(): boolean {
    if (this.#answers >= this.#limits.maxAnswers) return false;
    this.#answers++;
    return true;
  }

  takeBytes(bytes: number): boolean {
    if (this.#bytes + bytes > this.#limits.maxRoundBytes) return false;
    this.#bytes += bytes;
    return true;
  }

  save(): SavedRoundBudget {
    return [this.#answers, this.#bytes];
  }

  restore([answers, bytes]: SavedRoundBudget): void {
    this.#answers = answers;
    this.#bytes = bytes;
  }
}
