/**
 * Measures the wall-clock time and the CPU time of a command.
 * @module
 */

export interface Elapsed {
  /** The wall-clock time. */
  readonly seconds: number;
  /**
   * The CPU time of all threads of this process. It is present only if the work ran in this
   * process.
   */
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
