/**
 * Caches which rings and jobs have lost their quorum, because a metrics scrape must not wait for
 * the network.
 * @module
 */
import type { HearsayNode, ReportedHalt } from "hearsay";
import { nextTurn } from "../../../turns.ts";

/**
 * Returns a function that starts a refresh in the background, and returns the result of the
 * previous refresh.
 */
export function latestHalts(
  node: Partial<Pick<HearsayNode, "halts">>,
): () => readonly ReportedHalt[] {
  let latest: readonly ReportedHalt[] = [];
  let isAsking = false;
  const ask = async (): Promise<void> => {
    isAsking = true;
    // If the node is not running, the call fails and the list is empty.
    latest =
      (await nextTurn()
        .then(() => node.halts?.())
        .catch(() => undefined)) ?? [];
    isAsking = false;
  };
  return () => {
    if (!isAsking) void ask();
    return latest;
  };
}
