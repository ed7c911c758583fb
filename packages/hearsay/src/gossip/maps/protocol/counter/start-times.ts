/**
 * The start times of the processes that a counter knows, in seconds since 1970. A sum is old if
 * many processes started after it.
 * @module
 */

export class StartTimes {
  /** The start times, in ascending order. */
  readonly #times: number[] = [];

  add(began: number): void {
    this.#times.splice(this.countBefore(began + 1), 0, began);
  }

  dropBefore(time: number): void {
    this.#times.splice(0, this.countBefore(time));
  }

  /**
   * Returns the earliest start time of the latest `count` processes that started before `until`, or
   * 0 if there are fewer such processes.
   */
  ofLatest(count: number, until: number = Infinity): number {
    const end = until === Infinity ? this.#times.length : this.countBefore(until);
    return this.#times[end - count] ?? 0;
  }

  countBefore(time: number): number {
    let [low, high] = [0, this.#times.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((this.#times[middle] as number) < time) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}
