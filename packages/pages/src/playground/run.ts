/**
 * Runs either kind of scenario: a cluster, which is timed in milliseconds, or a crowd, which is
 * timed in rounds.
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
