/**
 * Measures the time of a command: real time, and CPU time.
 * @module
 */

export interface Elapsed {
  /** Real time. */
  readonly seconds: number;
  /** CPU time of all threads of this process, if the work was done here. */
  readonly cpuSeconds?: number;
}

const MS_PER_SECOND = 1e3;
const US_PER_SECOND = 1e6;

export class Stopwatch {
  readonly #beganMs = performance.now();
  readonly #cpu = process.cpuUsage();

  read(isHere: boolean): Elapsed {
    const seconds = (performance.now() - this.#beganMs) / MS_PER_SECOND;
    if (!isHere) return { seconds };
    const { user, system } = process.cpuUsage(this.#cpu);
    return { seconds, cpuSeconds: (user + system) / US_PER_SECOND };
  }
}
