/**
 * Waits for the other instances, with a timeout.
 * @module
 */
import type { AbortOptions } from "hearsay";
import { later } from "hearsay/kernel";
import { within } from "hearsay/internal";
import type { Instant } from "hearsay/kernel";
import type { WaitDeadline } from "hearsay/internal";
import type { Platform } from "./platform.ts";

/**
 * Resolves when `ready` resolves, or after `ms`. The timeout aborts the signal, so that the node
 * cancels the wait.
 */
export function readyWithin(
  ready: (options: AbortOptions) => Promise<void>,
  ms: number,
  platform: Platform,
): Promise<void> {
  const clock: WaitDeadline<void>["clock"] = {
    wake: (_, callback) => platform.setTimeout(callback, ms),
  };
  const limit = new AbortController();
  const deadline = {
    clock,
    at: later(platform.now() as Instant, ms),
    onTimeout: () => limit.abort(),
  };
  // The wait rejects only if the node or the channel closes first.
  return within(ready({ signal: limit.signal }), { deadline }).catch(() => {});
}
