/**
 * Waits for the other instances, with a timeout.
 * @module
 */
import type { ReliableChannel } from "hearsay";
import { later, within } from "hearsay/kernel";
import type { Instant, WaitDeadline } from "hearsay/kernel";
import type { Platform } from "./platform.ts";

/** Resolves when the channel is ready, or after a time. Instances that come later are found, too. */
export function readyWithin(
  channel: Pick<ReliableChannel, "ready">,
  ms: number,
  platform: Platform,
): Promise<void> {
  const clock: WaitDeadline<void>["clock"] = {
    wake: (_, callback) => platform.setTimeout(callback, ms),
  };
  const deadline = { clock, at: later(platform.now() as Instant, ms), onTimeout: () => {} };
  // It rejects only if the channel closes first.
  return within(channel.ready(), { deadline }).catch(() => {});
}
