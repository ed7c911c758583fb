/**
 * The halted rings and jobs for a scrape of metrics, which must not wait for the network.
 * @module
 */
import type { HearsayNode, ReportedHalt } from "hearsay";
import { nextTurn } from "../../../turns.ts";

/** Each call returns the halts that the previous call has requested. */
export function latestHalts(
  node: Partial<Pick<HearsayNode, "halts">>,
): () => readonly ReportedHalt[] {
  let latest: readonly ReportedHalt[] = [];
  let isAsking = false;
  const ask = async (): Promise<void> => {
    isAsking = true;
    // A node that does not run has no halts.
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
