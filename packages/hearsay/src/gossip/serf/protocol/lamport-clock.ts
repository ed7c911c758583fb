/**
 * A Lamport clock: a counter that is never behind the times that it has received.
 * @see Lamport 1978
 * @module
 */

export class LamportClock {
  /** The time of the next local event. */
  time = 1;

  /** Advances the clock past a received time. */
  witness(ltime: number): void {
    if (ltime >= this.time) this.time = ltime + 1;
  }

  /** Returns the time for a new local event, and advances the clock. */
  tick(): number {
    return this.time++;
  }
}
