/**
 * Crashes nodes, and measures the time until the first member reports a crash and until all members
 * have reported it.
 *
 *     crash ──▶ first ping to the node ─T'─▶ first suspicion ──▶ first "fail" ──▶ last "fail"
 *           ──▶ restart, rejoin, next crash
 *
 * @see SWIM §3.1, §5; Lifeguard §V
 * @module
 */
import { resolveMembershipConfig } from "hearsay/internal";
import type { World } from "hearsay/sim";
import type { Experiment } from "../experiment.ts";
import { CLUSTER_DEFAULTS, CLUSTER_DOCS, LabCluster } from "../lab-cluster.ts";
import type { ClusterParameters } from "../lab-cluster.ts";
import type { ClusterVerdict, WatchedCluster } from "../watched-cluster.ts";
import { CrashViews } from "./crash-views.ts";
import { reportProgress } from "../../workers/parts.ts";

export interface CrashParameters extends ClusterParameters {
  /**
   * The number of crashes in one run. The crashes of one batch happen at random times within one
   * probe interval.
   */
  readonly crashes: number;
  readonly together: number;
  /** The condition to wait for before the crashed nodes are restarted. */
  readonly until: "suspected" | "dead";
  /** The timeout for the `until` condition. */
  readonly maxMs: number;
  /**
   * Whether all members probe at the same moments and crashes happen just before a probe round, as
   * in the SWIM paper.
   * @default false
   */
  readonly inStep?: boolean;
}

/** The times at which a crash was noticed. A time is `Infinity` if that stage was not reached. */
interface Notice {
  readonly at: number;
  readonly observers: Set<string>;
  readonly views: CrashViews;
  firstPing: number;
  suspect: number;
  first: number;
  last: number;
}

/**
 * The maximum time, in milliseconds, that an experiment waits until all members know the restarted
 * nodes again. After that it continues anyway. The limit exists only so that a broken run ends.
 */
const MAX_RETURN_MS = 60_000;
/** The number of probe rounds to wait until the members' probes are synchronized. */
const SETTLED_ROUNDS = 3;

export const CRASH: Experiment<CrashParameters> = {
  name: "crash",
  description: "nodes crash, are declared dead by all, and come back",
  lesson:
    "No member notices the crash until one of them probes the node. The suspicion then reaches all members in a few rounds of gossip. The members wait, because a node that is merely slow can still refute the suspicion. When the suspicion times out, all members declare the node dead almost simultaneously.",
  measures: {
    firstPingMs: "time from the crash to the start of the first probe without an answer, ms",
    suspectMs: "time to the first suspicion by any member, ms",
    firstMs: "time until the first member declares it dead, ms",
    fullMs: "time until the last member knows, ms",
    missed: "members that did not know when the run ended",
    afterMs: "ms after the crash",
    alive: "share of members that see it alive",
    suspect: "share of members that suspect it",
    dead: "share of members that have declared it dead",
  },
  plots: [
    {
      kind: "curve",
      title: "State of a crashed node, as members see it",
      x: "afterMs",
      y: "alive",
      with: ["suspect", "dead"],
      colours: [5, 1, 6],
      stays: true,
    },
  ],
  defaults: {
    ...CLUSTER_DEFAULTS,
    crashes: 10,
    together: 1,
    until: "dead",
    maxMs: 120_000,
    inStep: false,
  },
  docs: {
    ...CLUSTER_DOCS,
    crashes: "members that crash in a run",
    together: "members that crash within the same probe interval",
    until: "the condition to wait for before crashed nodes return",
    maxMs: "timeout for that condition, ms",
    inStep: "synchronous rounds, as in the paper: all members probe at the same moments",
  },
  choices: { until: ["suspected", "dead"] },

  run(parameters, seed) {
    const lab = new LabCluster({ ...parameters, seed });
    lab.form();
    return crashMembers(lab, parameters, reportProgress);
  },
};

/**
 * Crashes members of a formed cluster, batch by batch.
 * @param onBatch called after each batch with the fraction of crashes that are complete
 */
export function crashMembers(
  lab: WatchedCluster,
  parameters: CrashParameters,
  onBatch?: (share: number) => void,
): Record<
  | "firstPingMs"
  | "suspectMs"
  | "firstMs"
  | "fullMs"
  | "missed"
  | "afterMs"
  | "alive"
  | "suspect"
  | "dead",
  number[]
> {
  const { crashes, together, until, maxMs } = parameters;
  const sample = {
    firstPingMs: [] as number[],
    suspectMs: [] as number[],
    firstMs: [] as number[],
    fullMs: [] as number[],
    missed: [] as number[],
    afterMs: [] as number[],
    alive: [] as number[],
    suspect: [] as number[],
    dead: [] as number[],
  };
  for (let done = 0; done < crashes; done += together) {
    const batch = crashBatch(lab, parameters, Math.min(together, crashes - done));
    const isNoticed =
      until === "dead"
        ? () => batch.every(({ observers }) => observers.size === 0)
        : () => batch.every(({ suspect }) => suspect < Infinity);
    lab.world.runUntil(isNoticed, maxMs);
    lab.listen(undefined);
    for (const { at, firstPing, suspect, first, last, observers, views } of batch) {
      for (const moment of views.until(lab.world.now - at)) {
        sample.afterMs.push(moment.afterMs);
        sample.alive.push(moment.alive);
        sample.suspect.push(moment.suspect);
        sample.dead.push(moment.dead);
      }
      if (firstPing < Infinity) sample.firstPingMs.push(firstPing - at);
      if (suspect < Infinity) sample.suspectMs.push(suspect - at);
      if (first < Infinity) sample.firstMs.push(first - at);
      if (until === "suspected") continue;
      if (observers.size === 0 && last > 0) sample.fullMs.push(last - at);
      sample.missed.push(observers.size);
    }
    bringBack(lab);
    onBatch?.((done + together) / crashes);
  }
  return sample;
}

function crashBatch(lab: WatchedCluster, parameters: CrashParameters, size: number): Notice[] {
  const { world, rng } = lab;
  const { probeIntervalMs } = resolveMembershipConfig(parameters.membership);
  if (parameters.inStep === true) {
    lab.alignProbes?.(probeIntervalMs);
    world.run(SETTLED_ROUNDS * probeIntervalMs);
    runToNextRound(world, probeIntervalMs);
  }
  const names = [...lab.live];
  const victims = Array.from(
    { length: size },
    () => names.splice(rng.below(names.length), 1)[0] as string,
  );
  const spanMs = parameters.inStep === true ? 0 : probeIntervalMs;
  const times = victims.map(() => rng.unit() * spanMs).toSorted((a, b) => a - b);
  const notices = new Map<string, Notice>();
  lab.listen((observed) => note(notices.get(observed.about), observed));
  const began = world.now;
  for (const [index, victim] of victims.entries()) {
    world.run(Math.max(0, began + (times[index] as number) - world.now));
    world.crash(victim);
    // A node that has already removed the member cannot report its failure again.
    const observers = new Set(names.filter((name) => lab.view(name).has(victim)));
    notices.set(victim, {
      at: world.now,
      observers,
      views: new CrashViews(observers.size, probeIntervalMs / 4),
      firstPing: Infinity,
      suspect: Infinity,
      first: Infinity,
      last: 0,
    });
  }
  return [...notices.values()];
}

/**
 * Runs the simulation until less than a millisecond before all members probe. The members' delay
 * after alignment depends on their configuration, so that moment is found by counting the datagrams
 * during one round.
 */
function runToNextRound(world: World, intervalMs: number): void {
  let [max, at] = [0, 0];
  for (let ms = 0; ms < intervalMs; ms++) {
    const before = world.counts.datagrams;
    world.run(1);
    const sent = world.counts.datagrams - before;
    if (sent > max) [max, at] = [sent, ms];
  }
  world.run(at);
}

function note(notice: Notice | undefined, { at, node, event }: ClusterVerdict): void {
  if (notice === undefined) return;
  if (event.type === "suspect" || event.type === "fail") {
    notice.views.note(node, event.type, at - notice.at);
  }
  if (event.type === "suspect") {
    notice.suspect = Math.min(notice.suspect, at);
    const { reason } = event;
    if (reason.type === "probeFailed") {
      notice.firstPing = Math.min(notice.firstPing, reason.startedAt);
    }
  } else if (event.type === "fail") {
    notice.first = Math.min(notice.first, at);
    if (notice.observers.delete(node)) notice.last = Math.max(notice.last, at);
  }
}

/**
 * Restarts the crashed nodes and lets them rejoin, so that the next crash happens in a complete
 * cluster in steady state.
 */
export function bringBack(lab: WatchedCluster): void {
  const { world, rng, live } = lab;
  const back = world.names.filter((name) => !world.isAlive(name));
  for (const name of back) lab.comeBack(name, live[rng.below(live.length)] as string);
  const isBack = (name: string): boolean =>
    lab.knowing(name, live) === live.length && lab.view(name).size >= live.length;
  for (let waited = 0; waited < MAX_RETURN_MS && !back.every(isBack); waited += 1000)
    world.run(1000);
  world.run(2000 + rng.unit() * 1000);
}
