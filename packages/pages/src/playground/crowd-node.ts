/**
 * What happened to one node of a crowd, in sentences.
 * @module
 */
import type { CrowdMoment, NodeState } from "@hearsay/lab/crowds";
import { meanOf } from "./crowd-counts.ts";
import type { CrowdRun } from "./run-crowd.ts";

/** @param node the index of the node, counted from 0 */
export function explainNode({ moments }: CrowdRun, round: number, node: number): string[] {
  const moment = moments[round];
  const state = moment?.states[node];
  if (moment === undefined || state === undefined) return [];
  const changes = changesOf(moments, round, node);
  if (state === "dead") return [`It died in round ${changes.at(-1)?.round ?? 0}.`];
  if (moment.values !== undefined) return valueLines(moments, moment, node);
  const [received, stopped] = (["infective", "removed"] as const).map(
    (wanted) => changes.findLast(({ to }) => to === wanted)?.round,
  );
  const lines = [
    state === "susceptible"
      ? "It has not received the latest update."
      : `It has had the latest update since round ${received ?? stopped ?? 0}.`,
  ];
  if (moment.protocol === "rumor" && state === "infective")
    lines.push("It is still spreading the update.");
  if (moment.protocol === "rumor" && state === "removed") {
    lines.push(`It stopped spreading the update in round ${stopped ?? 0}.`);
  }
  return [...lines, ...linkLines(moment, node)];
}

interface Change {
  readonly round: number;
  readonly to: NodeState;
}

/**
 * Returns the node's state changes from the last time that it lacked the update up to round
 * `until`.
 */
function changesOf(moments: readonly CrowdMoment[], until: number, node: number): Change[] {
  let changes: Change[] = [];
  for (const { round, states } of moments.slice(0, until + 1)) {
    const to = states[node];
    if (to === undefined || to === changes.at(-1)?.to) continue;
    changes = to === "susceptible" ? [{ round, to }] : [...changes, { round, to }];
  }
  return changes;
}

function valueLines(moments: readonly CrowdMoment[], moment: CrowdMoment, node: number): string[] {
  const [first, value] = [moments[0]?.values?.[node] ?? 0, moment.values?.[node] ?? 0];
  const off = value - meanOf(moment);
  const side = off < 0 ? "below" : "above";
  return [
    `Its number is ${value.toFixed(1)}. It began with ${first.toFixed(1)}.`,
    Math.abs(off) < 0.05
      ? "This is the average of all nodes."
      : `This is ${Math.abs(off).toFixed(1)} ${side} the average of all nodes.`,
  ];
}

function linkLines({ links }: CrowdMoment, node: number): string[] {
  if (links === undefined) return [];
  const peers = (wanted: boolean): string =>
    links
      .filter(({ from, to, isTree }) => isTree === wanted && (from === node || to === node))
      .map(({ from, to }) => (from === node ? to : from))
      .toSorted((a, b) => a - b)
      .map((peer) => `n${peer + 1}`)
      .join(", ");
  const [whole, short] = [peers(true), peers(false)];
  return [
    ...(whole === "" ? [] : [`It exchanges full messages with ${whole}.`]),
    ...(short === "" ? [] : [`It exchanges only announcements with ${short}.`]),
  ];
}
