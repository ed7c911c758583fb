/**
 * Measures the traffic of a member, in steady state and under churn.
 *
 * Datagrams are counted by their payload, without IP and UDP headers. Streams are counted by the
 * bytes that are written to them.
 * @see SWIM §5, message load
 * @module
 */
import { resolveMembershipConfig } from "hearsay/internal";
import type { Experiment, Sample } from "../experiment.ts";
import { CLUSTER_DEFAULTS, CLUSTER_DOCS, LabCluster } from "../lab-cluster.ts";
import type { ClusterParameters } from "../lab-cluster.ts";
import { Meter } from "../meter.ts";
import type { WatchedCluster } from "../watched-cluster.ts";

export interface RestParameters extends ClusterParameters {
  readonly seconds: number;
  /**
   * The number of seconds between two crashes, or 0 for no churn. With each crash, the previously
   * crashed node returns.
   */
  readonly churnSeconds: number;
}

const MEASURES = {
  sentPerPeriod: "datagrams that a member sends per probe interval",
  receivedPerPeriod: "datagrams that a member receives per probe interval",
  messagesPerSecond: "datagrams that a member sends per second",
  bytesPerSecond: "bytes in datagrams that a member sends per second",
  streamBytesPerSecond: "bytes in streams that a member sends per second",
};

export const REST: Experiment<RestParameters> = {
  name: "rest",
  description: "traffic in steady state, or under churn",
  measures: MEASURES,
  defaults: { ...CLUSTER_DEFAULTS, seconds: 60, churnSeconds: 0 },
  docs: {
    ...CLUSTER_DOCS,
    seconds: "measured time, seconds",
    churnSeconds: "time between two crashes, seconds; 0 for none",
  },

  run(parameters, seed) {
    const meter = new Meter();
    const lab = meteredCluster(parameters, seed, meter);
    lab.form();
    return countTraffic(lab, meter, parameters);
  },
};

/** Creates a cluster that passes packets as objects and counts the bytes of streams. */
export function meteredCluster(
  parameters: ClusterParameters,
  seed: number,
  meter: Meter,
): LabCluster {
  return new LabCluster({ ...parameters, seed, streams: meter });
}

export function countTraffic(
  lab: WatchedCluster,
  meter: Meter,
  parameters: RestParameters,
): Sample {
  const { n, seconds, churnSeconds, membership } = parameters;
  const { world } = lab;
  const { probeIntervalMs } = resolveMembershipConfig(membership);
  meter.reset();
  const before = world.counts;
  const began = world.now;
  if (churnSeconds === 0) world.run(seconds * 1000);
  else churn(lab, seconds * 1000, churnSeconds * 1000);
  const { datagrams, datagramBytes, lost } = world.counts;
  const nodeSeconds = (n * (world.now - began)) / 1000;
  const sent = datagrams - before.datagrams;
  const received = sent - (lost - before.lost);
  const periods = (nodeSeconds * 1000) / probeIntervalMs;
  return {
    sentPerPeriod: [sent / periods],
    receivedPerPeriod: [received / periods],
    messagesPerSecond: [sent / nodeSeconds],
    bytesPerSecond: [(datagramBytes - before.datagramBytes) / nodeSeconds],
    streamBytesPerSecond: [meter.streamBytes / nodeSeconds],
  };
}

function churn(lab: WatchedCluster, ms: number, everyMs: number): void {
  const { world, rng } = lab;
  const end = world.now + ms;
  for (let turn = 0; world.now < end; turn++) {
    const { live } = lab;
    for (const name of world.names.filter((other) => !world.isAlive(other))) {
      lab.comeBack(name, live[rng.below(live.length)] as string);
    }
    world.crash(live[rng.below(live.length)] as string);
    world.run(Math.min(everyMs, Math.max(0, end - world.now)));
  }
}
