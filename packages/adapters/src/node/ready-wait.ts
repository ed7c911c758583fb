/**
 * Waits for the other instances, with a timeout.
 * @module
 */
import type { ReliableChannel } from "hearsay";
import type { Platform } from "./platform.ts";

/** Resolves when the channel is ready, or after a time. Instances that come later are found, too. */
export function readyWithin(
  channel: Pick<ReliableChannel, "ready">,
  ms: number,
  platform: Platform,
): Promise<void> {
  return new Promise((resolve) => {
    const cancel = platform.setTimeout(resolve, ms);
    const end = (): void => {
      cancel();
      resolve();
    };
    // It rejects only if the channel closes first.
    channel.ready().then(end, end);
  });
}
