/**
 * Impairs some nodes intermittently, and counts how often healthy nodes are declared dead.
 *
 *     cut     the node's packets are lost in both directions, while its timers keep running
 *     block   the node's packets are held in both directions until the anomaly ends (Lifeguard)
 *     stop    the process is paused and later resumed (SIGSTOP, SIGCONT)
 *     slow    the node needs `workMs` to process each input
 *
 * A false positive is a `fail` event about a healthy node. False positives that healthy nodes
 * report are counted separately from those that impaired nodes report.
 * @see Lifeguard §V, interval experiments
 * @module
 */
import { around } from "hearsay/sim";
import type { NetworkCounts } from "hearsay/sim";
import type { Experiment, Sample } from "../experiment.ts";
import { CLUSTER_DEFAULTS, CLUSTER_DOCS, LabCluster } from "../lab-cluster.ts";
import type { ClusterParameters } from "../lab-cluster.ts";
import type { WatchedCluster } from "../watched-cluster.ts";

/** The kinds of anomaly that can impair a node. */
export const TROUBLES = ["cut", "block", "stop", "slow"] as const;
export type Trouble = (typeof TROUBLES)[number];

export interface AnomalyParameters extends ClusterParameters {
  readonly troubled: number;
  readonly trouble: Trouble;
  /**
   * The ranges from which the duration of an anomaly (`downMs`) and of the pause after it (`upMs`)
   * are drawn.
   */
  readonly downMs: readonly [least: number, most: number];
  readonly upMs: readonly [least: number, most: number];
  /** Whether all impaired nodes have their anomalies at the same time, instead of independently. */
  readonly inStep: boolean;
  readonly workMs: number;
  /** The number of seconds during which anomalies can begin. */
  readonly seconds: number;
  /** The number of seconds for which events are still counted after the anomalies have ended. */
  readonly afterSeconds: number;
  /**
   * The number of healthy nodes that crash, one after another, during the first three quarters of
   * `seconds`.
   */
  readonly crashes: number;
}

export const ANOMALIES: Experiment<AnomalyParameters> = {
  name: "anomalies",
  description: "some nodes are repeatedly cut off, paused or slowed",
  measures: {
    atHealthy: "healthy members that healthy nodes declared dead",
    atSick: "healthy members that impaired nodes declared dead",
    ofSick: "impaired nodes that any node declared dead",
    healthyHours: "sum of the hours of all healthy nodes",
    sickHours: "sum of the hours of all impaired nodes",
    firstMs: "time from the crash of a healthy node until the first member declares it dead, ms",
    fullMs: "time until all healthy nodes know, ms",
    missed: "healthy nodes that did not know at the end, per crash",
    messages: "datagrams sent, except those that a cut link dropped",
  },
  defaults: {
    ...CLUSTER_DEFAULTS,
    n: 128,
    troubled: 4,
    trouble: "cut",
    downMs: [1000, 20_000],
    upMs: [1000, 5000],
    inStep: false,
    workMs: 120,
    seconds: 120,
    afterSeconds: 0,
    crashes: 0,
  },
  docs: {
    ...CLUSTER_DOCS,
    troubled: "number of impaired members",
    trouble:
      "the anomaly: packets are lost, packets are held, the process is paused, or the process is slow",
    downMs: "duration of an anomaly, random in this range, ms",
    upMs: "time between two anomalies, random in this range, ms",
    inStep: "all anomalies happen at the same time",
    workMs: "time that a slow node needs for each input, ms",
    seconds: "time until the last anomaly begins, seconds",
    afterSeconds: "time after that in which events count, seconds",
    crashes: "healthy members that crash during this time",
  },
  choices: { trouble: TROUBLES },

  run(parameters, seed) {
    const lab = new LabCluster({ ...parameters, seed });
    lab.form();
    return trouble(lab, parameters);
  },
};

export function trouble(lab: WatchedCluster, parameters: AnomalyParameters): Sample {
  const { n, troubled, seconds, afterSeconds } = parameters;
  const { world } = lab;
  const names = Array.from({ length: troubled }, (_, i) => `n${i + 1}`);
  const isTroubled = new Set(names);
  const counts = { atHealthy: 0, atSick: 0, ofSick: 0 };
  const crashes = planCrashes(lab, parameters, isTroubled);
  lab.listen(({ at, node, about, event }) => {
    if (event.type !== "fail") return;
    const crash = crashes.get(about);
    if (crash?.at !== undefined) {
      if (crash.observers.delete(node)) crash.reportedAfterMs.push(at - crash.at);
    } else if (isTroubled.has(about)) counts.ofSick++;
    else if (isTroubled.has(node)) counts.atSick++;
    else counts.atHealthy++;
  });
  const before = world.counts;
  const began = world.now;
  takeTurns(lab, parameters, names, began + seconds * 1000);
  world.run(afterSeconds * 1000);
  lab.listen(undefined);
  const dead = [...crashes.values()].filter(({ at }) => at !== undefined);
  const hours = (world.now - began) / 3_600_000;
  return {
    atHealthy: [counts.atHealthy],
    atSick: [counts.atSick],
    ofSick: [counts.ofSick],
    healthyHours: [(n - troubled) * hours],
    sickHours: [troubled * hours],
    firstMs: dead.flatMap(({ reportedAfterMs }) => reportedAfterMs.slice(0, 1)),
    fullMs: dead.flatMap(({ reportedAfterMs, observers }) =>
      observers.size === 0 ? reportedAfterMs.slice(-1) : [],
    ),
    missed: dead.map(({ observers }) => observers.size),
    messages: [delivered(world.counts) - delivered(before)],
  };
}

/** The planned crash of a healthy node, and how the other nodes detect it. */
interface Crash {
  at: number | undefined;
  /** The healthy nodes that knew the member and have not yet reported its death. */
  readonly observers: Set<string>;
  /** The time from the crash until each observer reported it. */
  readonly reportedAfterMs: number[];
}

function planCrashes(
  lab: WatchedCluster,
  { n, crashes, seconds }: AnomalyParameters,
  isTroubled: ReadonlySet<string>,
): Map<string, Crash> {
  const { world } = lab;
  const plan = new Map<string, Crash>();
  const victims = Array.from({ length: crashes }, (_, i) => `n${n - 1 - i}`);
  for (const [index, name] of victims.entries()) {
    const crash: Crash = { at: undefined, observers: new Set(), reportedAfterMs: [] };
    plan.set(name, crash);
    world.after((750 * seconds * (index + lab.rng.unit())) / crashes, () => {
      crash.at = world.now;
      world.crash(name);
      for (const other of lab.live) {
        if (!isTroubled.has(other) && lab.view(other).has(name)) crash.observers.add(other);
      }
      // A crashed node can no longer observe the other crashes.
      for (const { observers } of plan.values()) observers.delete(name);
    });
  }
  return plan;
}

/**
 * The anomaly schedule of a group of nodes. With `inStep`, one group contains all impaired nodes;
 * otherwise each node is its own group.
 */
interface Turn {
  readonly names: readonly string[];
  at: number;
  isDown: boolean;
}

function takeTurns(
  lab: WatchedCluster,
  parameters: AnomalyParameters,
  names: readonly string[],
  end: number,
): void {
  const { world, rng } = lab;
  const { trouble: kind, downMs, upMs, inStep, workMs } = parameters;
  const groups = inStep ? [names] : names.map((name) => [name]);
  const steady = kind === "slow" || names.length === 0;
  const turns: Turn[] = steady
    ? []
    : groups.map((group) => ({ names: group, at: world.now, isDown: false }));
  if (kind === "slow") for (const name of names) world.slow(name, workMs);
  const down = new Set<string>();
  for (;;) {
    const turn = turns.reduce<Turn | undefined>(
      (a, b) => (a !== undefined && a.at <= b.at ? a : b),
      undefined,
    );
    // An anomaly that has begun runs to completion, even after `end`.
    if (turn === undefined || (turn.at >= end && !turn.isDown)) break;
    world.run(Math.max(0, turn.at - world.now));
    turn.isDown = !turn.isDown;
    const [min, max] = turn.isDown ? downMs : upMs;
    for (const name of turn.names) setDown(lab, kind, name, turn.isDown, down);
    if (kind === "cut") cutOff(lab, down);
    turn.at = world.now + min + rng.unit() * (max - min);
    if (world.now >= end && turns.every(({ isDown }) => !isDown)) break;
  }
  world.run(Math.max(0, end - world.now));
  if (kind === "slow") for (const name of names) world.slow(name, 0);
}

function setDown(
  { world }: WatchedCluster,
  kind: AnomalyParameters["trouble"],
  name: string,
  isDown: boolean,
  down: Set<string>,
): void {
  if (isDown) down.add(name);
  else down.delete(name);
  if (kind === "block") {
    if (isDown) world.links.clog(around(name));
    else world.links.unclog(around(name));
  } else if (kind === "stop") {
    if (isDown) world.pause(name);
    else world.resume(name);
  }
}

function cutOff({ world }: WatchedCluster, down: ReadonlySet<string>): void {
  if (down.size === 0) return world.repair();
  const others = world.names.filter((name) => !down.has(name));
  world.partition([others, ...[...down].map((name) => [name])]);
}

function delivered({ datagrams, cut }: NetworkCounts): number {
  return datagrams - cut;
}
