/**
 * A token bucket: a rate per second, with a burst of one second.
 * @module
 */
export class RateLimiter {
  readonly perSecond: number;
  #left: number;
  #at = 0;

  constructor(perSecond: number) {
    this.perSecond = perSecond;
    this.#left = perSecond;
  }

  /** Takes a token, and returns false if none is left. `now` is in ms. */
  take(now: number): boolean {
    const earned = ((now - this.#at) * this.perSecond) / 1000;
    this.#left = Math.min(this.perSecond, this.#left + earned);
    this.#at = now;
    if (this.#left < 1) return false;
    this.#left--;
    return true;
  }
}
