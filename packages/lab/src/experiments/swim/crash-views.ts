/**
 * Tracks over time which fraction of the other nodes sees a crashed node as alive, suspect or dead.
 *
 *     ms after the crash    0    250    500    …
 *     alive                 1    1      0.9    …  0
 *     suspect               0    0      0.1    …  0
 *     dead                  0    0      0      …  1
 *
 * @module
 */
export interface CrashMoment {
  readonly afterMs: number;
  /**
   * `alive`, `suspect` and `dead` are the fractions of the live nodes that see the crashed node in
   * that state.
   */
  readonly alive: number;
  readonly suspect: number;
  readonly dead: number;
}

export class CrashViews {
  readonly #observers: number;
  readonly #stepMs: number;
  /**
   * The time at which each observer first suspected the node. `#failed` holds the same for
   * declaring it dead.
   */
  readonly #suspected = new Map<string, number>();
  readonly #failed = new Map<string, number>();

  constructor(observers: number, stepMs: number) {
    this.#observers = observers;
    this.#stepMs = stepMs;
  }

  note(observer: string, verdict: "suspect" | "fail", afterMs: number): void {
    // A node can learn of a death without having suspected the member.
    if (!this.#suspected.has(observer)) this.#suspected.set(observer, afterMs);
    if (verdict === "fail" && !this.#failed.has(observer)) this.#failed.set(observer, afterMs);
  }

  /** Returns one entry per step, up to the last change or up to `maxMs`, whichever comes first. */
  until(maxMs: number): CrashMoment[] {
    const last = Math.max(0, ...this.#suspected.values(), ...this.#failed.values());
    const steps = Math.ceil(Math.min(last, maxMs) / this.#stepMs);
    const share = (times: ReadonlyMap<string, number>, afterMs: number): number =>
      Array.from(times.values()).filter((at) => at <= afterMs).length / this.#observers;
    return Array.from({ length: steps + 1 }, (_, step) => {
      const afterMs = step * this.#stepMs;
      const [noticed, dead] = [share(this.#suspected, afterMs), share(this.#failed, afterMs)];
      return { afterMs, alive: 1 - noticed, suspect: noticed - dead, dead };
    });
  }
}
