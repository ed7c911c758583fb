/**
 * Derives the problems of a cluster from the reports of its nodes.
 *
 *     observations ─┬─ each path that was tried ─▶ what gets through, and which way ─┐
 *                   ├─ each node's own troubles ─▶ pauses, refusals, conflicts ──────┼─▶ findings, each once
 *                   └─ addresses of members ─────▶ two at one address, dead members ─┘
 *
 * A pure function, shared by the command `hearsay doctor`, tests and the simulator. It reports no
 * more than was observed: if only one end of a path was asked, it does not name the broken
 * direction unless that end knows it.
 * @module
 */
import { splitHostPort } from "../kernel/index.ts";
import type { Address } from "../kernel/index.ts";
import { deaths, isThere, seconds } from "./deaths.ts";
import type { Finding } from "./finding.ts";
import { haltFindings } from "./halts.ts";
import { brokenLinks, diagnosePath } from "./paths.ts";
import { refusalWords } from "./refusal.ts";
import type { NodeReport, Observations } from "./report.ts";

/** Older observations do not count. */
export const RECENT_MS = 600_000;

/** Others wait about as long for an answer before they ask again. A busy machine has shorter pauses now and then. */
const HARMFUL_PAUSE_MS = 500;

/** What a diagnosis takes for news. */
export interface DiagnoseOptions {
  /** A death that is longer ago is a note, unless half of the cluster is dead. @default 3600000 */
  readonly noteAfterMs?: number;
}

/** The findings, notes last; none if everything observed is well. */
export function diagnose(
  observations: Observations,
  { noteAfterMs = 3_600_000 }: DiagnoseOptions = {},
): readonly Finding[] {
  const { reports, silent } = observations;
  const found = [
    ...silent.map(agentSilent),
    ...reports.flatMap(pauses),
    ...reports.flatMap(brokenLinks),
    ...reports.flatMap((report) =>
      report.paths.flatMap((path) => diagnosePath(report, path, reports)),
    ),
    ...reports.flatMap(conflicts),
    ...sharedAddresses(reports),
    ...reports.flatMap((report) => refusals(report)),
    ...reports.flatMap(failingSnapshots),
  ];
  const explained = new Set(found.flatMap(({ about, isNote }) => (isNote ? [] : about)));
  found.push(...deaths(reports, explained, noteAfterMs));
  // Both ends of a path see the same. Of a death, the node that has seen it first knows most.
  const byKey = new Map<string, Finding>();
  for (const finding of found.toSorted((a, b) => rank(b) - rank(a))) {
    const key = `${finding.code} ${finding.about.toSorted().join(" ")}`;
    if (!byKey.has(key)) byKey.set(key, finding);
  }
  return [...haltFindings(reports), ...byKey.values()].toSorted((a, b) => rank(a) - rank(b));
}

/** Notes are last. */
function rank({ isNote }: Finding): number {
  return isNote === true ? 1 : 0;
}

function agentSilent(at: string): Finding {
  return {
    code: "agent-silent",
    about: [at],
    sentence: `The agent at ${at} takes the question and does not answer it.`,
    cure:
      "Its process is stopped, swapped out or busy. Look at it with `ps` (state T is stopped: `kill -CONT`), " +
      "at the load of its machine, and at its log.",
  };
}

function pauses({ name, pauses: all }: NodeReport): Finding[] {
  const recent = all.filter(({ agoMs }) => agoMs <= RECENT_MS);
  if (recent.length === 0) return [];
  const worst = Math.max(...recent.map(({ ms }) => ms));
  const times = recent.length === 1 ? "once" : `${recent.length} times`;
  const isNote = worst < HARMFUL_PAUSE_MS;
  return [
    {
      code: "loop-blocked",
      ...(isNote && { isNote }),
      about: [name],
      sentence: `The process of ${name} stood still ${times} in the last ten minutes, for ${seconds(worst)} at worst.`,
      cure:
        "Something blocks its event loop (a long computation, a synchronous call, garbage collection), or the machine " +
        "does: look for swapping and for a CPU quota. Give the work to a worker thread, or the process more CPU.",
    },
  ];
}

function conflicts({ conflicts: all }: NodeReport): Finding[] {
  return all
    .filter(({ agoMs }) => agoMs <= RECENT_MS)
    .map(({ name, address, claimed }) => ({
      code: "duplicate-name" as const,
      about: [name],
      sentence: `Two nodes have the name ${name}: one at ${address}, one at ${claimed}.`,
      cure: "Give one of them another name (`--name`) and start it again. The first one keeps the name until then.",
    }));
}

function sharedAddresses(reports: readonly NodeReport[]): Finding[] {
  const byAddress = new Map<string, Set<string>>();
  for (const { name, address, state } of reports.flatMap(({ members }) => members)) {
    if (!isThere(state)) continue;
    const names = byAddress.get(address) ?? new Set();
    byAddress.set(address, names.add(name));
  }
  const shared = [...byAddress].filter(([, names]) => names.size > 1);
  return shared.map(([address, names]) => {
    const about = [...names].toSorted();
    return {
      code: "duplicate-address",
      about,
      sentence: `${about.join(" and ")} all say that they are at ${address}.`,
      cure:
        "Only one of them can be reached there. Tell each what address the others reach it at (`--advertise`): behind NAT " +
        "and in containers it is not the one that it is bound to.",
    };
  });
}

function refusals({ name, members, refusals: all }: NodeReport): Finding[] {
  return all.flatMap(({ reason, from: host, agoMs }): Finding[] => {
    if (agoMs > RECENT_MS) return [];
    const there = members.filter(({ address }) => hostOf(address) === host);
    const alive = there.filter(({ state }) => isThere(state));
    const [known, ...others] = alive.length > 0 ? alive : there;
    const from = known !== undefined && others.length === 0 ? known.name : host;
    const words = refusalWords(reason);
    if (words === undefined) return [];
    const { code, why, cure } = words;
    const sentence = `${name} refuses what ${from} sends: ${why}.`;
    return [{ code, about: [name, from], sentence, cure }];
  });
}

function failingSnapshots({ name, snapshots = [] }: NodeReport): Finding[] {
  const [first] = snapshots;
  if (first === undefined) return [];
  const maps = snapshots.length === 1 ? "a map" : `${snapshots.length} maps`;
  return [
    {
      code: "snapshots-fail",
      about: [name],
      sentence: `${name} cannot ${first.act} the snapshots of ${maps}: ${first.reason}.`,
      cure:
        "Make room on the disk, give the process the right to read and write the directory of `--snapshots`, and give each " +
        "process a directory of its own. The node tries again by itself. Until then, these maps are lost if all nodes end.",
    },
  ];
}

function hostOf(address: Address): string | undefined {
  return splitHostPort(address)?.host;
}
