/**
 * Cuts a member off for a while, and measures how much it slows down its probes and how soon it
 * returns to normal.
 *
 *     local health  0 ──every probe fails──▶ maximum ──every probe succeeds──▶ 0
 *     round         T'                       T' × (1 + maximum)
 *
 * @see Lifeguard §III.A
 * @module
 */
import type { Experiment } from "../experiment.ts";
import { CLUSTER_DEFAULTS, CLUSTER_DOCS, LabCluster } from "../lab-cluster.ts";
import type { ClusterParameters } from "../lab-cluster.ts";

export interface HealthParameters extends ClusterParameters {
  /** The number of seconds for which the member is cut off. */
  readonly cutSeconds: number;
}

/**
 * The maximum time, in milliseconds, that the experiment waits for the member's local health score
 * to return to 0. After that the run ends. The limit exists only so that a broken run ends.
 */
const MAX_RECOVERY_MS = 600_000;

export const HEALTH: Experiment<HealthParameters> = {
  name: "health",
  description: "one member is cut off from all others, and connected again",
  measures: {
    worst: "worst score of local health; 0 is healthy",
    firstFailure: "score after the first failed probe",
    intervalMs: "longest probe interval, ms",
    timeoutMs: "longest wait for a direct answer, ms",
    stepsBack: "number of steps until the score is 0 again",
    largestStepBack: "the largest of those steps",
  },
  defaults: { ...CLUSTER_DEFAULTS, n: 64, cutSeconds: 60 },
  docs: {
    ...CLUSTER_DOCS,
    cutSeconds: "time for which the member is cut off, seconds",
  },

  run(parameters, seed) {
    const lab = new LabCluster({ ...parameters, seed });
    lab.form();
    const { cluster, world } = lab;
    const [victim = "", ...others] = cluster.live;
    const membership = cluster.membership(victim);
    const scores: number[] = [];
    const rounds: { intervalMs: number; timeoutMs: number }[] = [];
    lab.listen(({ node, event }) => {
      if (node === victim && event.reason.type === "probeFailed") rounds.push(event.reason);
    });
    const watch = (): false => {
      if (membership.localHealth !== (scores.at(-1) ?? 0)) scores.push(membership.localHealth);
      return false;
    };
    world.partition([[victim], others]);
    world.runUntil(watch, parameters.cutSeconds * 1000);
    const worst = Math.max(0, ...scores);
    world.repair();
    const fall = scores.length;
    world.runUntil(() => watch() || membership.localHealth === 0, MAX_RECOVERY_MS);
    const back = [worst, ...scores.slice(fall)];
    const steps = back.slice(1).map((score, index) => (back[index] as number) - score);
    return {
      worst: [worst],
      firstFailure: scores.slice(0, 1),
      intervalMs: [Math.max(...rounds.map(({ intervalMs }) => intervalMs))],
      timeoutMs: [Math.max(...rounds.map(({ timeoutMs }) => timeoutMs))],
      stepsBack: [steps.filter((step) => step > 0).length],
      largestStepBack: [Math.max(...steps)],
    };
  },
};
