/**
 * Clock and timers of the process. Tests bring those of the simulator.
 * @module
 */

export interface Platform {
  /** Monotonic ms. */
  now(): number;
  /** Ms since 1970. */
  wallMs(): number;
  /** The returned function cancels the timer. */
  setTimeout(callback: () => void, ms: number): () => void;
}

/** Its timers keep no process alive. */
export const PROCESS: Platform = {
  now: () => performance.now(),
  wallMs: () => Date.now(),
  setTimeout(callback, ms) {
    const timer = setTimeout(callback, ms);
    // In a window of Electron, it is a number.
    (timer as Partial<NodeJS.Timeout>).unref?.();
    return () => clearTimeout(timer);
  },
};
