/**
 * Runs any scenario: of a cluster, in ms, or of a crowd, in rounds.
 * @module
 */
import { isCrowdScenario } from "@hearsay/lab/crowds";
import { runCrowd } from "./run-crowd.ts";
import type { CrowdRun } from "./run-crowd.ts";
import { runCluster } from "./run-cluster.ts";
import type { ClusterRun } from "./run-cluster.ts";

export type Run = ClusterRun | CrowdRun;

export function runText(text: string): Run {
  return isCrowdScenario(text) ? runCrowd(text) : runCluster(text)[0];
}
