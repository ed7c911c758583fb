/**
 * Runs heartbeat gossip in synchronous rounds, and measures how many rounds pass before a node
 * receives a newer heartbeat from a live member.
 *
 *     round   1  2  3  4  5  6  7      one member's entry in a node's table
 *     newer   ×  ×        ×     ×
 *     age     0  0  1  2  0  1  0      T_fail must be longer than any age
 *
 * @see van Renesse, Minsky, Hayden 1998, section 4
 * @module
 */
import { HeartbeatDetection } from "hearsay/detection";
import { resolveDetectionConfig, Roster } from "hearsay/internal";
import type { DetectionConfig } from "hearsay/detection";
import type { DetectionOptions, JudgementEvent } from "hearsay";
import type { PeerId } from "hearsay/kernel";
import { Crowd } from "hearsay/sim";
import { experiment } from "../experiment.ts";
import type { Sample } from "../experiment.ts";
import { flag, share, whole, word } from "../option-table.ts";
import type { OptionSpec, ParametersOf } from "../option-table.ts";
import { PHI_OPTIONS } from "./phi.ts";

const DEFAULTS = resolveDetectionConfig({ detector: "heartbeat" });

/**
 * The options of the heartbeat detectors, including the phi options, shared by all experiments that
 * use such a detector.
 */
export const DETECTION_OPTIONS = {
  detector: word(DEFAULTS.detector, ["heartbeat", "phi", "gems"], "the failure detector"),
  intervalMs: whole(DEFAULTS.intervalMs, "length of a round, ms", { least: 10, most: 3_600_000 }),
  fanout: whole(DEFAULTS.fanout, "peers to which a node sends its table in a round", {
    least: 1,
    most: 16,
  }),
  failMs: whole(0, "T_fail, the longest silence, ms; 0 for the detector's default"),
  majority: flag(DEFAULTS.majority, "gems: more than half of all nodes must agree"),
  packetBytes: whole(DEFAULTS.packetBytes, "size of a packet, bytes", { least: 256, most: 65_000 }),
  maxPackets: whole(DEFAULTS.maxPackets, "maximum number of packets to a peer in a round", {
    least: 1,
    most: 64,
  }),
  ...PHI_OPTIONS,
} satisfies Record<Exclude<keyof DetectionConfig, "phi">, OptionSpec> & typeof PHI_OPTIONS;

export function detectionOf(parameters: ParametersOf<typeof DETECTION_OPTIONS>): DetectionOptions {
  const { detector, intervalMs, fanout, failMs, majority, packetBytes, maxPackets } = parameters;
  const { model, threshold, windowSize, initialIntervalMs, leastDeviationMs } = parameters;
  return {
    detector,
    intervalMs,
    fanout,
    ...(failMs > 0 && { failMs }),
    majority,
    packetBytes,
    maxPackets,
    phi: { model, threshold, windowSize, initialIntervalMs, leastDeviationMs },
  } as DetectionOptions;
}

const OPTIONS = {
  n: whole(128, "nodes", { least: 2, most: 4096 }),
  rounds: whole(60, "measured rounds", { least: 1, most: 100_000 }),
  settleRounds: whole(30, "rounds before the measurement"),
  loss: share(0, "share of lost messages"),
  ...DETECTION_OPTIONS,
} satisfies Record<string, OptionSpec>;

type Parameters = ParametersOf<typeof OPTIONS>;

function run(parameters: Parameters, seed: number): Sample {
  const { n, rounds, settleRounds, intervalMs, loss } = parameters;
  const config = detectionOf(parameters);
  let mistakes = 0;
  const crowd = new Crowd({
    seed,
    size: n,
    loss,
    tenants: ({ self, name, peers }) => {
      const others = Array.from({ length: n }, (_, i) => i as PeerId).filter((i) => i !== self);
      const roster = new Roster(others);
      const options = { name, epoch: 0, peers, sampler: roster, config };
      return [new HeartbeatDetection(options), roster];
    },
    onEvent: (_node, event) => {
      if (event.type === "judgement" && (event as JudgementEvent).state === "failed") mistakes++;
    },
  });
  for (let round = 0; round < settleRounds; round++) crowd.round(intervalMs);
  mistakes = 0;
  const sentBefore = crowd.counts.sent;
  const ages: number[] = [];
  for (let round = 0; round < rounds; round++) {
    crowd.round(intervalMs);
    for (const node of crowd.live) {
      const machine = crowd.tenant(node, 0) as HeartbeatDetection;
      for (const { silentMs } of machine.judgements(crowd.now)) {
        const age = Math.round(silentMs / intervalMs);
        ages[age] = (ages[age] ?? 0) + 1;
      }
    }
  }
  const counts = Array.from(ages, (count = 0) => count);
  const samples = counts.reduce((sum, count) => sum + count, 0);
  return {
    p99: [quantile(counts, 0.99, samples)],
    p999: [quantile(counts, 0.999, samples)],
    p9999: [quantile(counts, 0.9999, samples)],
    oldest: [counts.length - 1],
    samples: [samples],
    mistakes: [mistakes],
    messages: [(crowd.counts.sent - sentBefore) / n / rounds],
    age: counts.map((_, age) => age),
    share: counts.map((count) => count / samples),
  };
}

/** Returns the smallest age that the fraction `part` of all samples does not exceed. */
function quantile(counts: readonly number[], part: number, samples: number): number {
  let sum = 0;
  return counts.findIndex((count) => (sum += count) >= part * samples);
}

export const ROUNDS = experiment(OPTIONS, {
  name: "rounds",
  description: "all nodes are alive, and send their table to a peer in each round",
  lesson:
    "Most heartbeats are a few rounds old when they arrive, and each additional round of age is several times less likely. A timeout of a few more rounds therefore makes false positives very rare.",
  measures: {
    p99: "rounds since the last newer heartbeat of a member: 99th percentile",
    p999: "rounds since that heartbeat: 99.9th percentile",
    p9999: "rounds since that heartbeat: 99.99th percentile",
    oldest: "rounds since that heartbeat: maximum",
    samples: "number of samples, one for each node, member and round",
    mistakes: "live nodes that were reported as failed",
    messages: "messages per node and round",
    age: "rounds",
    share: "share of samples with this age",
  },
  plots: [
    { kind: "curve", title: "Age of the latest heartbeat", x: "age", y: "share", scale: "log" },
  ],
  check: (parameters) => resolveDetectionConfig(detectionOf(parameters)),
  run,
});
