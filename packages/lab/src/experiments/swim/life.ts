/**
 * Runs several experiments in sequence on the same cluster, so that a table with many cells needs
 * to form only one cluster per cell:
 *
 *     start together ─▶ steady state ─▶ updates ─▶ joins ─▶ crashes ─▶ churn
 *
 * Each phase runs the same code as the corresponding standalone experiment.
 * @module
 */
import type { Experiment, Sample } from "../experiment.ts";
import { CLUSTER_DEFAULTS, CLUSTER_DOCS, LabCluster } from "../lab-cluster.ts";
import type { ClusterParameters } from "../lab-cluster.ts";
import { Meter } from "../meter.ts";
import { crashMembers } from "./crash.ts";
import { joinMembers } from "./join.ts";
import { spreadUpdates } from "./dissemination.ts";
import { countTraffic } from "./rest.ts";

export interface LifeParameters extends ClusterParameters {
  /** The duration of the steady-state phase, and also of the churn phase. */
  readonly seconds: number;
  readonly churnSeconds: number;
  readonly news: number;
  readonly joins: number;
  readonly crashes: number;
  readonly together: number;
}

/**
 * The maximum time, in milliseconds, that the experiment waits for an event, after which the event
 * counts as missed. The limit exists only so that a broken run ends.
 */
const MAX_MS = 30_000;

export const LIFE: Experiment<LifeParameters> = {
  name: "life",
  description: "a cluster starts and runs idle; tags change, nodes join, crash, and then churn",
  measures: {
    formedMs: "time until all nodes that started together see each other, without packet loss, ms",
    falsePositives: "members declared dead in steady state, summed over all nodes",
    nodeHours: "sum of the hours in steady state of all nodes",
    restMessages: "datagrams that a member sends per second in steady state",
    restBytes: "bytes in datagrams that a member sends per second in steady state",
    restStreamBytes: "bytes in streams that a member sends per second in steady state",
    newsMs: "time until all members know changed tags, ms",
    newsMissed: "1 if a change did not reach all members, else 0",
    joinMs: "time from a node's join until it and all others see each other, ms",
    joinMissed: "members that did not know the new node when the run ended",
    firstMs: "time from a crash until the first member declares it, ms",
    fullMs: "time until all members know, ms",
    crashMissed: "members that did not know of the crash when the run ended",
    churnMessages: "datagrams that a member sends per second under churn",
    churnBytes: "bytes in datagrams that a member sends per second under churn",
    churnStreamBytes: "bytes in streams that a member sends per second under churn",
  },
  defaults: {
    ...CLUSTER_DEFAULTS,
    seconds: 60,
    churnSeconds: 5,
    news: 5,
    joins: 4,
    crashes: 10,
    together: 1,
  },
  docs: {
    ...CLUSTER_DOCS,
    seconds: "duration of the steady state, seconds",
    churnSeconds: "time between two crashes, seconds; 0 for none",
    news: "changes of tags",
    joins: "nodes that join, one after the other",
    crashes: "members that crash",
    together: "members that crash at the same time",
  },

  run(parameters, seed): Sample {
    const { n, seconds } = parameters;
    const meter = new Meter();
    const lab = new LabCluster({ ...parameters, seed, streams: meter });
    lab.form();
    let falsePositives = 0;
    lab.listen(({ event }) => {
      if (event.type === "fail") falsePositives++;
    });
    const rest = countTraffic(lab, meter, { ...parameters, churnSeconds: 0 });
    lab.listen(undefined);
    const news = spreadUpdates(lab, { ...parameters, maxMs: MAX_MS });
    const joins = joinMembers(lab, { ...parameters, maxMs: MAX_MS });
    const crashes = crashMembers(lab, { ...parameters, until: "dead", maxMs: MAX_MS });
    const churn = countTraffic(lab, meter, parameters);
    return {
      formedMs: [lab.formedMs],
      falsePositives: [falsePositives],
      nodeHours: [(n * seconds) / 3600],
      restMessages: rest["messagesPerSecond"] ?? [],
      restBytes: rest["bytesPerSecond"] ?? [],
      restStreamBytes: rest["streamBytesPerSecond"] ?? [],
      newsMs: news.allMs,
      newsMissed: news.reachedAll.map((reached) => 1 - reached),
      joinMs: joins.joinMs,
      joinMissed: joins.unknown,
      firstMs: crashes.firstMs,
      fullMs: crashes.fullMs,
      crashMissed: crashes.missed,
      churnMessages: churn["messagesPerSecond"] ?? [],
      churnBytes: churn["bytesPerSecond"] ?? [],
      churnStreamBytes: churn["streamBytesPerSecond"] ?? [],
    };
  },
};
