/**
 * The `swim life` and `swim anomalies` experiments for heartbeat detectors. They run the same
 * functions on a cluster without SWIM.
 *
 *     life        start together ─▶ steady state ─▶ crashes ─▶ churn
 *     anomalies   some nodes are cut off, paused or slow
 *
 * @module
 */
import { resolveDetectionConfig } from "hearsay/internal";
import { experiment } from "../experiment.ts";
import type { Sample } from "../experiment.ts";
import { Meter } from "../meter.ts";
import { flag, number, share, span, whole, word } from "../option-table.ts";
import type { OptionSpec, ParametersOf } from "../option-table.ts";
import { ANOMALIES, trouble, TROUBLES } from "../swim/anomalies.ts";
import type { Trouble } from "../swim/anomalies.ts";
import { crashMembers } from "../swim/crash.ts";
import { LIFE as SWIM_LIFE } from "../swim/life.ts";
import { countTraffic } from "../swim/rest.ts";
import { DetectorCluster } from "./detector-cluster.ts";
import { DETECTION_OPTIONS, detectionOf } from "./rounds.ts";

const CLUSTER_OPTIONS = {
  n: whole(16, "nodes", { least: 2, most: 4096 }),
  loss: share(0, "share of lost datagrams, after all nodes know each other"),
  latencyMs: span([1, 10], "latency of a datagram, ms"),
} satisfies Record<string, OptionSpec>;

const LIFE_OPTIONS = {
  ...CLUSTER_OPTIONS,
  seconds: number(60, "seconds of steady state, and then seconds with crashes and restarts"),
  churnSeconds: number(
    5,
    "seconds between two crashes; after each crash, the previously crashed node returns",
  ),
  crashes: whole(4, "crashes", { least: 1 }),
  together: whole(1, "crashes at about the same time", { least: 1 }),
  ...DETECTION_OPTIONS,
} satisfies Record<string, OptionSpec>;

/**
 * The maximum time, in milliseconds, that an experiment waits for a crash to be detected, after
 * which the crash counts as missed. The limit is high because φ is slow, and exists only so that a
 * broken run ends.
 */
const MAX_MS = 120_000;

function life(parameters: ParametersOf<typeof LIFE_OPTIONS>, seed: number): Sample {
  const { n, seconds } = parameters;
  const lab = clusterOf(parameters, seed);
  const counted = { ...parameters, membership: {} };
  lab.form();
  let falsePositives = 0;
  lab.listen(({ event }) => {
    if (event.type === "fail") falsePositives++;
  });
  const rest = countTraffic(lab, new Meter(), { ...counted, churnSeconds: 0 });
  lab.listen(undefined);
  const crashes = crashMembers(lab, { ...counted, until: "dead", maxMs: MAX_MS });
  const churn = countTraffic(lab, new Meter(), counted);
  return {
    formedMs: [lab.formedMs],
    falsePositives: [falsePositives],
    nodeHours: [(n * seconds) / 3600],
    restMessages: rest["messagesPerSecond"] ?? [],
    restBytes: rest["bytesPerSecond"] ?? [],
    firstMs: crashes.firstMs,
    fullMs: crashes.fullMs,
    crashMissed: crashes.missed,
    churnMessages: churn["messagesPerSecond"] ?? [],
    churnBytes: churn["bytesPerSecond"] ?? [],
  };
}

function clusterOf(
  parameters: ParametersOf<typeof CLUSTER_OPTIONS & typeof DETECTION_OPTIONS>,
  seed: number,
): DetectorCluster {
  const { n, loss, latencyMs } = parameters;
  return new DetectorCluster({ seed, n, loss, latencyMs, detection: detectionOf(parameters) });
}

/**
 * The measures of `swim life` that apply here. The others do not apply, because detectors carry no
 * updates and no node joins.
 */
const MEASURED = [
  "formedMs",
  "falsePositives",
  "nodeHours",
  "restMessages",
  "restBytes",
  "firstMs",
  "fullMs",
  "crashMissed",
  "churnMessages",
  "churnBytes",
];

export const DETECTOR_LIFE = experiment(LIFE_OPTIONS, {
  name: "life",
  description:
    "a cluster with only a failure detector starts and runs idle; nodes crash, and then churn",
  measures: Object.fromEntries(MEASURED.map((name) => [name, SWIM_LIFE.measures[name] ?? ""])),
  check: (parameters) => resolveDetectionConfig(detectionOf(parameters)),
  run: life,
});

const { downMs, upMs, workMs } = ANOMALIES.defaults;

const TROUBLE_OPTIONS = {
  ...CLUSTER_OPTIONS,
  troubled: whole(4, "number of impaired nodes"),
  trouble: word("cut", TROUBLES, ANOMALIES.docs?.trouble ?? ""),
  downMs: span(downMs, "duration of an anomaly, random in this range, ms"),
  upMs: span(upMs, "time between two anomalies, random in this range, ms"),
  inStep: flag(false, "all anomalies happen at the same time"),
  workMs: number(workMs, "time that a slow node needs for each input, ms"),
  seconds: number(60, "seconds until the last anomaly begins"),
  afterSeconds: number(60, "seconds after that in which false positives count"),
  crashes: whole(2, "healthy nodes that crash during this time"),
  ...DETECTION_OPTIONS,
} satisfies Record<string, OptionSpec>;

export const DETECTOR_ANOMALIES = experiment(TROUBLE_OPTIONS, {
  name: "anomalies",
  description:
    "some nodes are repeatedly cut off, paused or slowed, in a cluster with only a failure detector",
  measures: ANOMALIES.measures,
  check: (parameters) => resolveDetectionConfig(detectionOf(parameters)),
  run: (parameters, seed) => {
    const lab = clusterOf(parameters, seed);
    lab.form();
    return trouble(lab, { ...parameters, trouble: parameters.trouble as Trouble, membership: {} });
  },
});
