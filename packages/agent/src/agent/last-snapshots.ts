/**
 * Finds out whether a node has saved the last snapshots of its maps, for the agent's exit status.
 * @module
 */
import type { HearsayNode } from "hearsay";

/** The step that the library's `ERR_TIMEOUT` names if a shutdown could not wait for the disk. */
const SAVING = "the snapshots of maps";

/**
 * Returns a function to call after the node has stopped. A failure that a later snapshot has
 * repaired does not count.
 */
export function watchSnapshots(node: Pick<HearsayNode, "on" | "stats">): () => boolean {
  let hasTimedOut = false;
  node.on("trouble", ({ error: { code, received } }) => {
    hasTimedOut ||= code === "ERR_TIMEOUT" && Array.isArray(received) && received.includes(SAVING);
  });
  return () => !hasTimedOut && node.stats().snapshots.failing === 0;
}
