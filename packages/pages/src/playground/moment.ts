/**
 * The state of a run at one point in time: which nodes are running, which packets are in flight,
 * and how the nodes see each other.
 * @module
 */
import type { MemberState } from "../parts/cluster-sentence.ts";
import { lostHosts } from "./lost-host.ts";
import { NO_NETWORK } from "./network-state.ts";
import type { NetworkState } from "./network-state.ts";
import type { ScenarioPacket, ClusterRun, ScenarioView } from "./run-cluster.ts";

/**
 * How long a packet is drawn in flight. This is much longer than its real latency, so that the eye
 * can follow it.
 */
export const FLIGHT_MS = 300;

export interface Moment extends Pick<NetworkState, "lossPercent" | "delayMs"> {
  /** The nodes that the scenario has added so far. */
  readonly added: readonly string[];
  readonly down: ReadonlySet<string>;
  /** The nodes that are down because their hosts are lost. */
  readonly lost: ReadonlySet<string>;
  readonly paused: ReadonlySet<string>;
  readonly limited: ReadonlySet<string>;
  readonly degraded: ReadonlySet<string>;
  readonly packets: readonly ScenarioPacket[];
  /** The number of datagrams sent since the start. `bytes` is their total size. */
  readonly sent: number;
  readonly bytes: number;
  /** The latest reports of nodes, newest first. */
  readonly reports: readonly ScenarioView[];
}

/** This many reports fit below the plot. */
const MAX_REPORTS = 6;

export function momentOf(run: ClusterRun, at: number): Moment {
  const { packets, views, marks } = run;
  const mark = marks.findLast((one) => one.at <= at);
  const sent = countUntil(packets, at);
  const degraded = run.conditions.findLast((one) => one.at <= at)?.degraded;
  const { limited, lossPercent, delayMs } = mark?.network ?? NO_NETWORK;
  return {
    lossPercent,
    delayMs,
    added: run.names.slice(0, mark?.size),
    down: new Set(mark?.down),
    lost: lostHosts(marks, at),
    paused: new Set(mark?.paused),
    limited: new Set(limited),
    degraded: new Set(degraded?.filter((name) => !mark?.down.includes(name))),
    packets: packets.slice(countUntil(packets, at - FLIGHT_MS), sent),
    sent,
    bytes: bytesOf(run)[sent] ?? 0,
    reports: reportsBefore(views, countUntil(views, at)),
  };
}

/**
 * Returns the state in which each node sees `about`. Nodes that do not know `about` are omitted.
 */
export function viewsOf(
  run: ClusterRun,
  about: string,
  at: number,
): ReadonlyMap<string, MemberState> {
  const { starts } = run;
  const states = new Map<string, MemberState>();
  const startedAt = new Map<string, number>();
  const isFounder = starts.some(({ at: time, node }) => time === 0 && node === about);
  for (const { at: time, node } of starts) {
    if (time > at) break;
    startedAt.set(node, time);
    if (time === 0 && isFounder) states.set(node, "alive");
    // A restarted node has lost its view.
    else states.delete(node);
  }
  for (const view of viewsByMember(run).get(about) ?? []) {
    if (view.at > at) break;
    if (view.at >= (startedAt.get(view.node) ?? Infinity)) states.set(view.node, view.state);
  }
  return states;
}

/** Counts the entries that are not later than `at`. The entries must be sorted by time. */
function countUntil(entries: readonly { readonly at: number }[], at: number): number {
  let [from, to] = [0, entries.length];
  while (from < to) {
    const middle = (from + to) >> 1;
    if ((entries[middle]?.at ?? Infinity) <= at) from = middle + 1;
    else to = middle;
  }
  return from;
}

function reportsBefore(views: readonly ScenarioView[], end: number): ScenarioView[] {
  const reports: ScenarioView[] = [];
  for (let i = end - 1; i >= 0 && reports.length < MAX_REPORTS; i--) {
    const view = views[i];
    if (view !== undefined && view.text !== "") reports.push(view);
  }
  return reports;
}

/** Caches a result for each run, because the picture is drawn 60 times per second. */
function oncePerRun<T>(compute: (run: ClusterRun) => T): (run: ClusterRun) => T {
  const known = new WeakMap<ClusterRun, { readonly value: T }>();
  return (run) => {
    const found = known.get(run) ?? { value: compute(run) };
    known.set(run, found);
    return found.value;
  };
}

/** Prefix sums: element `i` is the total size of the first `i` packets. */
const bytesOf = oncePerRun(({ packets }) => {
  const sums = new Float64Array(packets.length + 1);
  for (const [i, { bytes }] of packets.entries()) sums[i + 1] = (sums[i] ?? 0) + bytes;
  return sums;
});

const viewsByMember = oncePerRun(({ views }) => {
  const lists = new Map<string, ScenarioView[]>();
  for (const view of views) {
    const list = lists.get(view.about);
    if (list === undefined) lists.set(view.about, [view]);
    else list.push(view);
  }
  return lists;
});
