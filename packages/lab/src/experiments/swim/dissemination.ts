/**
 * Measures how long an update from one member takes to reach all members.
 *
 * The update is a change of tags. Without dedicated gossip messages (`gossipNodes: 0`), it is only
 * piggybacked on pings and acks.
 * @see SWIM §4.1
 * @module
 */
import { resolveMembershipConfig } from "hearsay/internal";
import type { Experiment } from "../experiment.ts";
import { CLUSTER_DEFAULTS, CLUSTER_DOCS, LabCluster } from "../lab-cluster.ts";
import type { ClusterParameters } from "../lab-cluster.ts";

export interface DisseminationParameters extends ClusterParameters {
  /** The number of updates in one run. They are made one after another. */
  readonly news: number;
  readonly maxMs: number;
}

export const DISSEMINATION: Experiment<DisseminationParameters> = {
  name: "news",
  description: "a member changes its tags",
  measures: {
    halfMs: "time until half of the others know, ms",
    allMs: "time until all others know, ms",
    allPeriods: "probe intervals until all others know",
    reachedAll: "1 if all knew before the run ended, else 0",
  },
  defaults: { ...CLUSTER_DEFAULTS, news: 10, maxMs: 60_000 },
  docs: {
    ...CLUSTER_DOCS,
    news: "changes of tags, one after the other",
    maxMs: "timeout for each event, ms",
  },

  run(parameters, seed) {
    const lab = new LabCluster({ ...parameters, seed });
    lab.form();
    return spreadUpdates(lab, parameters);
  },
};

export function spreadUpdates(
  lab: LabCluster,
  { news, maxMs, membership }: Pick<DisseminationParameters, "news" | "maxMs" | "membership">,
): Record<"halfMs" | "allMs" | "allPeriods" | "reachedAll", number[]> {
  const { cluster, world, rng } = lab;
  const { probeIntervalMs } = resolveMembershipConfig(membership);
  const sample = {
    halfMs: [] as number[],
    allMs: [] as number[],
    allPeriods: [] as number[],
    reachedAll: [] as number[],
  };
  for (let i = 0; i < news; i++) {
    world.run(rng.unit() * probeIntervalMs);
    const { live } = cluster;
    const origin = live[rng.below(live.length)] as string;
    const began = world.now;
    const receivedAfterMs: number[] = [];
    lab.listen(({ at, node, about, event }) => {
      if (about === origin && node !== origin && event.type === "update")
        receivedAfterMs.push(at - began);
    });
    cluster.setTags(origin, new Map([["news", String(i)]]));
    const others = live.length - 1;
    const all = world.runUntil(() => receivedAfterMs.length >= others, maxMs);
    lab.listen(undefined);
    sample.reachedAll.push(all ? 1 : 0);
    const half = receivedAfterMs[Math.ceil(others / 2) - 1];
    if (half !== undefined) sample.halfMs.push(half);
    const last = receivedAfterMs.at(-1);
    if (all && last !== undefined) {
      sample.allMs.push(last);
      sample.allPeriods.push(last / probeIntervalMs);
    }
    // Let the queues drain, so that leftover messages do not carry the next update.
    world.run(10_000);
  }
  return sample;
}
