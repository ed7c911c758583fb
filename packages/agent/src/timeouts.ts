/**
 * Deadlines for `waitFor` and `within` that use the real timers of the process.
 * @module
 */
import type { Instant } from "hearsay/kernel";
import type { WaitDeadline } from "hearsay/internal";

/**
 * A deadline `ms` from now. Its timer does not keep the process alive: the awaited connection or
 * child process does.
 */
export function deadlineIn<T>(ms: number, onTimeout: () => T): WaitDeadline<T> {
  const wake = (_: Instant, callback: () => void): (() => void) => {
    const timer = setTimeout(callback, ms).unref();
    return () => clearTimeout(timer);
  };
  return { clock: { wake }, at: (performance.now() + ms) as Instant, onTimeout };
}
