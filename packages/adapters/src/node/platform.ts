/**
 * The clocks and timers of the process in which a node runs.
 * @module
 */
import { inLoadContext, realTime } from "hearsay/internal";

/** The simulator sets this property on its nodes. */
const PLATFORM = Symbol.for("hearsay.platform");

export interface Platform {
  /** Returns the monotonic time in milliseconds. */
  now(): number;
  /** Returns the wall-clock time in milliseconds since 1970. */
  wallMs(): number;
  /** The returned function cancels the timer. */
  setTimeout(callback: () => void, ms: number): () => void;
}

/**
 * The platform of a real process. Like the node, it ignores fake timers. Its timers do not keep the
 * process alive, and do not inherit the caller's async context.
 */
export const PROCESS: Platform = {
  now: () => realTime.now(),
  wallMs: () => realTime.wallMs(),
  setTimeout(callback, ms) {
    const timer = inLoadContext(() => realTime.setTimeout(callback, ms));
    timer.unref();
    return () => realTime.clearTimeout(timer);
  },
};

/**
 * An adapter on a virtual node uses the node's time, even if a test calls the adapter from outside
 * the simulated process.
 */
export function platformOf(node: object): Platform {
  return (Reflect.get(node, PLATFORM) as Platform | undefined) ?? PROCESS;
}

export function isVirtual(node: object): boolean {
  return PLATFORM in node;
}

/**
 * Returns how far a test's fake `Date` is ahead of the node's clock. Frameworks compute expiry
 * times from `Date`.
 */
export function fakeDateOffsetMs(node: object): number {
  return isVirtual(node) || Date.now === realTime.wallMs ? 0 : Date.now() - realTime.wallMs();
}
