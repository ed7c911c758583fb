/**
 * Derives the problems of a cluster from the reports of its nodes.
 *
 *     observations ─┬─ tested paths ──────▶ what gets through, and which way ─┐
 *                   ├─ nodes' own problems ▶ pauses, refusals, conflicts ─────┼─▶ unique findings
 *                   └─ member addresses ──▶ shared addresses, dead members ───┘
 *
 * This is a pure function, shared by the command `hearsay doctor`, the tests and the simulator. It
 * reports no more than was observed: if only one end of a path was asked, it names the broken
 * direction only if that end knows it.
 * @module
 */
import { HOUR_MS, option, optionTable, checkOptions } from "../../../core/kernel/index.ts";
import { isGossipSeed, OTHER_KIND_REMEDY } from "../../../core/kernel/index.ts";
import type { OptionTable } from "../../../core/kernel/index.ts";
import { capacityFindings } from "./capacities.ts";
import { conditionFindings, SNAPSHOTS_REMEDY } from "./conditions.ts";
import { deaths } from "./deaths.ts";
import type { Finding, FindingCode } from "./finding.ts";
import { groupBy, hostOf, isLive } from "./groups.ts";
import { haltFindings } from "./halts.ts";
import { ordered } from "./order.ts";
import { brokenLinks, pathFindings, REJECTIONS } from "./paths.ts";
import { MAX_PAUSES, RECENT_MS } from "../../../runtime/driver/recent-troubles.ts";
import { refusalFindings } from "./refusal.ts";
import { describeRefusal } from "../../../runtime/driver/refusal-reasons.ts";
import type { NodeReport, Observations, ReportedCondition, ReportedMember } from "./report.ts";
import { namesOf, seconds, time } from "./format.ts";

/** The probe timeout of the `lan` preset. Shorter pauses occur occasionally on any busy machine. */
const HARMFUL_PAUSE_MS = 500;

/** Options of `diagnose`. */
export interface DiagnoseOptions {
  /**
   * Deaths older than this are reported as notes, unless half of the cluster is dead.
   * @default 3600000
   */
  readonly noteAfterMs?: number;
}

export const DIAGNOSE_OPTIONS: OptionTable<Required<DiagnoseOptions>> = optionTable<
  Required<DiagnoseOptions>
>({ noteAfterMs: option.number(-Infinity, Infinity, HOUR_MS) });

/**
 * Derives findings from the reports of nodes. The most severe findings come first, a cause comes
 * before its symptoms, and notes come last. The result is empty if no problem was observed.
 */
export function diagnose(
  observations: Observations,
  options: DiagnoseOptions = {},
): readonly Finding[] {
  const { noteAfterMs } = DIAGNOSE_OPTIONS.resolve(options);
  // `findings` is in the JSON of `hearsay doctor`, which can be diagnosed again.
  const { silent } = checkOptions(observations, { reports: true, silent: true, findings: true });
  // Path tests from or to a node that was paused most of the time say nothing about the network.
  const stalled = new Set(observations.reports.filter(isStalled).map(({ name }) => name));
  const reports = observations.reports.map((report) => {
    const paths = report.paths.filter(({ name }) => !stalled.has(name));
    return { ...report, paths: stalled.has(report.name) ? [] : paths };
  });
  const running = new Set(
    reports.flatMap(({ name, paths, brokenLinks: links = [] }) => [
      name,
      ...links.map(({ member }) => member),
      ...paths.flatMap((path) =>
        path.packets.answered > 0 || path.stream === "answered" ? path.name : [],
      ),
    ]),
  );
  const refused = new Set<string>();
  const refusals = refusalFindings(reports, refused);
  const paths = [...pathFindings(reports, refused), ...refusals];
  const foreign = reports.flatMap(({ members }) => members.filter((one) => one.isInOtherCluster));
  const found = [
    ...otherCluster(foreign),
    ...silent.map(agentSilent),
    ...reports.flatMap(pauses),
    ...reports.flatMap((report) => brokenLinks(report, paths)),
    ...reports.flatMap(conflicts),
    ...sharedAddresses(reports),
    ...paths,
  ];
  // A blocked event loop does not explain a lost member, because that member can also be
  // partitioned from the others.
  const explained = found.flatMap(({ code, about }) => (code === "loop-blocked" ? [] : about));
  found.push(
    ...deaths(
      reports.filter(({ name }) => !stalled.has(name)),
      new Set([...explained, ...refused, ...stalled]),
      running,
      noteAfterMs,
    ),
    ...reports
      .filter(({ name }) => !foreign.some((member) => member.name === name))
      .flatMap((report) => failedJoins(report, refused)),
    ...reports.flatMap(failingSnapshots),
    ...reports.flatMap(wrongClock),
    ...reports.flatMap((report) => degradedMembers(report, found)),
  );
  found.push(...unjoined(reports, found));
  const all = [
    ...haltFindings(reports),
    ...distinct(found),
    ...jobFindings(reports),
    ...conditionFindings(unexplainedConditions(reports, found)),
    ...capacityFindings(reports.flatMap(({ nearlyFull = [] }) => nearlyFull)),
  ];
  return ordered(all, reports);
}

/**
 * Returns the conditions that no other finding covers. Any other finding about a slow member is
 * taken to name the cause of its slowness.
 */
function unexplainedConditions(
  reports: readonly NodeReport[],
  found: readonly Finding[],
): ReportedCondition[] {
  const problems = found.filter(({ isNote }) => isNote !== true);
  const isNamed = (member: string, code?: FindingCode): boolean =>
    problems.some((one) => one.code === (code ?? one.code) && one.about.includes(member));
  return reports
    .flatMap(({ conditions = [] }) => conditions)
    .filter(({ member, kind }) => {
      if (kind === "snapshots") return !isNamed(member, "snapshots-fail");
      return kind !== "slow" || !isNamed(member);
    });
}

/**
 * Reports nodes that are alone without a failed join, because they have no seeds or their discovery
 * returns no addresses.
 */
function unjoined(reports: readonly NodeReport[], found: readonly Finding[]): Finding[] {
  const alone = reports.filter(({ members }) => members.filter(isLive).length === 1);
  const about = alone.map(({ name }) => name).toSorted();
  const isExplained = found.some((one) => {
    return (
      one.isNote !== true &&
      one.code !== "loop-blocked" &&
      one.about.some((name) => about.includes(name))
    );
  });
  if (about.length < 2 || isExplained) return [];
  const sentence = `${namesOf(about)} have not joined any other member.`;
  const cure = "Check their `--discovery` or `--join`, their secret, and the firewall.";
  return [{ code: "join-failed", about, sentence, cure }];
}

/**
 * Removes duplicates, which arise because both ends of a path see the same problem. A finding is
 * omitted if another finding with the same code covers all of its members.
 */
function distinct(found: readonly Finding[]): Finding[] {
  const sets = found.map(({ about }) => new Set(about));
  return found.filter(({ code, about }, at) => {
    return !found.some((other, i) => {
      const set = sets[i] as Set<string>;
      const isFirst = set.size > about.length || i < at;
      return i !== at && other.code === code && isFirst && about.every((name) => set.has(name));
    });
  });
}

function agentSilent(at: string): Finding {
  return {
    code: "agent-silent",
    about: [at],
    sentence: `The agent at ${at} accepts the connection, but does not respond.`,
    cure: "Its process is stopped, swapped out or busy. Check it with `ps` (state T means stopped: run `kill -CONT`), and check the machine's load and the agent's log.",
  };
}

/**
 * Whether the node was paused for more than 5 s of its examination. Pauses below 1 s are not
 * counted, because the path tests outlast them.
 */
function isStalled({ pauses: all, examinedMs }: NodeReport): boolean {
  const during = all.filter(({ ms, agoMs }) => ms >= 1000 && agoMs < examinedMs);
  return during.reduce((sum, { ms }) => sum + ms, 0) > 5000;
}

function pauses({ name, pauses: all }: NodeReport): Finding[] {
  const recent = all.filter(({ agoMs }) => agoMs <= RECENT_MS);
  if (recent.length === 0) return [];
  const worst = Math.max(...recent.map(({ ms }) => ms));
  const count = recent.length < MAX_PAUSES ? recent.length : `at least ${recent.length}`;
  const times = count === 1 ? "once" : `${count} times`;
  const isNote = worst < HARMFUL_PAUSE_MS;
  return [
    {
      code: "loop-blocked",
      ...(isNote && { isNote }),
      about: [name],
      sentence: `The process of ${name} was paused ${times} in the last ten minutes, for ${seconds(worst)} at worst.`,
      cure:
        "Something blocks its event loop (a long computation, a synchronous call, garbage collection), or the machine " +
        "is too slow or has stopped it: look for swapping and for a CPU quota. Move the work to a worker thread, or give the process more CPU.",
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
      cure: "Give one of them a different name (`--name`) and restart it. Until then, the first node keeps the name.",
    }));
}

function otherCluster(members: readonly ReportedMember[]): Finding[] {
  const about = [...new Set(members.map(({ name }) => name))].toSorted();
  if (about.length === 0) return [];
  const sentence = `${namesOf(about)} ${about.length > 1 ? "have" : "has"} restarted with a different cluster name.`;
  const cure =
    "Correct `--cluster` there. If the change is intended, run `hearsay force-leave` once the member is declared dead.";
  return [{ code: "cluster-differs", about, sentence, cure }];
}

function sharedAddresses(reports: readonly NodeReport[]): Finding[] {
  const live = reports.flatMap(({ members }) => members.filter(isLive));
  return groupBy(live, ({ address }) => address).flatMap((there) => {
    const about = [...new Set(there.map(({ name }) => name))].toSorted();
    if (about.length < 2) return [];
    const [{ address }] = there;
    return {
      code: "duplicate-address",
      about,
      sentence: `${namesOf(about)} all advertise the address ${address}.`,
      cure: "Only one of them can be reached there. Set `--advertise` on each to the address at which the other members reach it: behind NAT and in containers, that differs from the bound address.",
    };
  });
}

/**
 * Reports the seeds that a node could not join. Seeds that are members, or whose answers the node
 * refuses, are covered by other findings.
 */
function failedJoins(
  { name, members, refusals, seeds }: NodeReport,
  refused: ReadonlySet<string>,
): Finding[] {
  const failed = seeds.filter((seed) => {
    const isRefused =
      refused.has(name) ||
      refusals.some(({ from, reason, agoMs }) => {
        return from === hostOf(seed) && agoMs <= RECENT_MS && describeRefusal(reason);
      });
    const isMember = members.some((one) => one.address === seed.address && one.state !== "left");
    return !isMember && !(isRefused && REJECTIONS.test(seed.reason));
  });
  if (failed.length === 0) return [];
  const isNote = members.some((member) => member.name !== name && isLive(member));
  const reasons = failed.map(({ address, reason, detail }) => `${address} (${detail ?? reason})`);
  return [
    {
      code: "join-failed",
      ...(isNote && { isNote }),
      about: [name],
      sentence: `${name} ${isNote ? "may be in a separate cluster" : "is alone"}: it could not join ${namesOf(reasons)}.`,
      cure: failed.some(isGossipSeed)
        ? `${OTHER_KIND_REMEDY}.`
        : "No node is running there, the network is partitioned, or the seed has a different key, label or cluster name. Check `--join` and the node at the seed's address. The node retries automatically.",
    },
  ];
}

/** A member whose pauses already have a finding gets no second finding for the same cause. */
function degradedMembers({ degraded = [] }: NodeReport, found: readonly Finding[]): Finding[] {
  const blocked = new Set(
    found.flatMap(({ code, about, isNote }) => (code === "loop-blocked" && !isNote ? about : [])),
  );
  const others = degraded.filter(({ name, reason }) => reason === "network" || !blocked.has(name));
  return others.map(({ name, reason, isAvoided }) => {
    const [cause, remedy] =
      reason === "network"
        ? ["it keeps losing contact with the other members", "Check its network for packet loss."]
        : [
            "its event loop is often blocked",
            "Move long computations to a worker thread, or give it more CPU if its machine is too slow.",
          ];
    const effect = isAvoided
      ? "other members take over its keys"
      : "it keeps its keys, since too many members are degraded or a member does not support degradation";
    return {
      code: "member-degraded",
      about: [name],
      sentence: `${name} is degraded because ${cause}; ${effect}.`,
      cure: `${remedy} The member recovers automatically, a few minutes after the cause has gone.`,
    };
  });
}

/** Returns one finding for each failing job, however many nodes report it. */
function jobFindings(reports: readonly NodeReport[]): Finding[] {
  const jobs = reports.flatMap(({ failingJobs = [] }) => failingJobs);
  return groupBy(jobs, ({ name, member }) => JSON.stringify([name, member])).map(
    ([{ name, member, count, message }]) => ({
      code: "job-failing",
      about: [member],
      sentence: `The job ${name} has failed ${count} times in a row on ${member}, most recently with ${JSON.stringify(message)}.`,
      cure: "Fix the cause of the error; the member retries at least once a minute. If only that member is affected, restart it, so that the job moves.",
    }),
  );
}

function wrongClock({ name, clockOffMs }: NodeReport): Finding[] {
  if (clockOffMs === 0) return [];
  const way = `${time(Math.abs(clockOffMs))} ${clockOffMs > 0 ? "ahead of" : "behind"}`;
  return [
    {
      code: "clock-off",
      about: [name],
      sentence: `The clock of ${name} is ${way} the other replicas of its maps.`,
      cure: "Compare the clocks, and correct the wrong one (NTP), because clocks order the writes to maps.",
    },
  ];
}

function failingSnapshots({ name, snapshots }: NodeReport): Finding[] {
  const [first] = snapshots;
  if (first === undefined) return [];
  const maps = snapshots.length === 1 ? "a map" : `${snapshots.length} maps`;
  return [
    {
      code: "snapshots-fail",
      about: [name],
      sentence: `${name} cannot ${first.act} the snapshots of ${maps}: ${first.reason}.`,
      cure: SNAPSHOTS_REMEDY,
    },
  ];
}
