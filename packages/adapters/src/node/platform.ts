/**
 * The clocks and timers of the process in which a node runs.
 * @module
 */
import { inLoadContext, realTime } from "hearsay/node";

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

/** Ignores fake timers, as the node does. Its timers keep no process alive, and inherit no caller's async context. */
export const PROCESS: Platform = {
  now: () => realTime.now(),
  wallMs: () => realTime.wallMs(),
  setTimeout(callback, ms) {
    const timer = inLoadContext(() => realTime.setTimeout(callback, ms));
    timer.unref();
    return () => realTime.clearTimeout(timer);
  },
};

/** An adapter on a virtual node uses the node's time, even if a test calls the adapter from outside the simulated process. */
export function platformOf(node: object): Platform {
  return (Reflect.get(node, PLATFORM) as Platform | undefined) ?? PROCESS;
}

export function isVirtual(node: object): boolean {
  return PLATFORM in node;
}

/** How far a test's fake `Date`, from which a framework computes expiry times, is ahead of the node's clock. */
export function fakeDateOffsetMs(node: object): number {
  return isVirtual(node) || Date.now === realTime.wallMs ? 0 : Date.now() - realTime.wallMs();
}
