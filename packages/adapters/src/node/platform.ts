/**
 * The clocks and timers of the process in which a node runs.
 * @module
 */

/** The simulator sets this property on its nodes. */
const PLATFORM = Symbol.for("hearsay.platform");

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

/** An adapter on a virtual node uses the node's time, even if a test calls the adapter from outside the simulated process. */
export function platformOf(node: object): Platform {
  return (Reflect.get(node, PLATFORM) as Platform | undefined) ?? PROCESS;
}
