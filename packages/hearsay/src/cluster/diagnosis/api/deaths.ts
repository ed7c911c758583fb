/**
 * The findings for members that are dead or do not answer. Members that were lost together share
 * one finding.
 *
 *     all other members are dead ────────▶ node-alone
 *     other agents see them as alive ────▶ cluster-split, or unreachable if none is dead yet
 *     the rest, grouped by time and port ▶ unreachable if their paths were tested, else member-dead
 *
 * A death does not reveal its cause. A remedy therefore lists all causes that are consistent with
 * the result of connecting to the member's port, without preferring any.
 * @module
 */
import { MINUTE_MS } from "../../../core/kernel/index.ts";
import type { Finding } from "./finding.ts";
import { groupBy, isLive, traitOf } from "./groups.ts";
import { isUnanswered } from "./paths.ts";
import type { NodeReport, ReportedMember } from "./report.ts";
import type { TriedPort } from "../../../runtime/driver/driver.ts";
import { namesOf, shellWord, time } from "./format.ts";

/**
 * After this time, nodes that can reach each other agree on which members are alive. Deaths that
 * are further apart have separate causes. The value spans four state exchanges of the `lan` preset.
 */
const SETTLED_MS = 2 * MINUTE_MS;

interface Lost extends ReportedMember {
  /** The time since the member's death, or 0 if it has not been declared dead yet. */
  readonly agoMs: number;
  readonly isTried: boolean;
}

/** For each result of connecting to a member's port: its description, and the possible causes. */
const EVIDENCE: Readonly<Record<TriedPort | "none", readonly [string, string]>> = {
  refused: [
    "are refused",
    "The process has exited, unless a firewall rejects the connections: start it again.",
  ],
  silent: [
    "get no answer",
    "The network is partitioned, a machine is off, or an address is wrong (`--advertise`). Check the node there: if it is running, check routes and firewalls.",
  ],
  open: [
    "are accepted",
    "A process is listening on the port, but it is stopped or too slow, has a different key, label, secret or cluster name, or is a different program. Check the node there.",
  ],
  none: [
    "",
    "The process has exited or hangs, the network is partitioned, or keys or labels differ.",
  ],
};

/**
 * @param explained The members that another finding already covers.
 * @param running The members that answered an agent.
 */
export function deaths(
  reports: readonly NodeReport[],
  explained: ReadonlySet<string>,
  running: ReadonlySet<string>,
  noteAfterMs: number,
): Finding[] {
  const live = new Set(reports.flatMap(({ members }) => names(members.filter(isLive))));
  const reported = new Set(explained);
  const found: Finding[] = [];
  const splits: { far: Set<string>; near: Set<string> }[] = [];
  // Start with the node that saw a death first, because it has the most facts about that death.
  const views = reports
    .map((report) => ({ report, lost: lostTo(report), alone: isAlone(report) }))
    .toSorted((a, b) => +b.alone - +a.alone || oldest(b.lost) - oldest(a.lost));
  for (const { report, lost: all, alone } of views) {
    const lost = all.filter(({ name }) => !reported.has(name));
    if (lost.length === 0) continue;
    const silent = new Set(names(all));
    const rest = report.members.filter((one) => isLive(one) && !silent.has(one.name));
    if (alone) {
      found.push(nodeAlone(report.name, lost));
      reported.add(report.name);
      for (const { name } of lost) if (!running.has(name)) reported.add(name);
      continue;
    }
    const isAlive = ({ name, port }: Lost): boolean => {
      return running.has(name) || (port === undefined && live.has(name));
    };
    // Nodes learn of a member's return within seconds, or at the latest with a state exchange. A
    // longer disagreement therefore indicates a split.
    const apart = lost.filter((one) => {
      const isKnown = splits.some(({ far, near }) => {
        return far.has(one.name) || (far.has(report.name) && near.has(one.name));
      });
      return (
        isAlive(one) && !isKnown && (one.agoMs > SETTLED_MS || one.isTried || one.port === "silent")
      );
    });
    if (apart.length > 0) {
      found.push(clusterSplit(report.name, apart, rest));
      // Remember the split, because the other side sees it too and must not report it again.
      splits.push({ far: new Set(names(apart)), near: new Set(names(rest)) });
    }
    // If half of the members are lost, the network may be partitioned. In that case, no death is
    // downgraded to a note.
    const noteAfter = all.length >= rest.length ? Infinity : noteAfterMs;
    const gone = lost.filter((one) => !isAlive(one));
    for (const group of together(gone, rest, noteAfter)) {
      const isNote = group.every(({ agoMs }) => agoMs > noteAfter);
      const finding = membersLost(report.name, group, rest, group.length === all.length);
      found.push({ ...finding, ...(isNote && { isNote }) });
      for (const { name } of group) reported.add(name);
    }
  }
  return found;
}

/** Returns the members that a node sees as dead or unreachable, with the most recent loss first. */
function lostTo({ members, paths }: NodeReport): Lost[] {
  const silent = new Map(paths.filter(isUnanswered).map(({ name, stream }) => [name, stream]));
  const known = new Set(names(members));
  const unlisted = paths.filter(({ name }) => !known.has(name));
  return [
    ...members,
    ...unlisted.map(({ name, address }): ReportedMember => ({
      name,
      address,
      state: "alive",
      agoMs: 0,
      tags: {},
    })),
  ]
    .flatMap((member): Lost[] => {
      const stream = silent.get(member.name);
      const isTried = stream !== undefined;
      const isDead = member.state === "dead";
      if (!isDead && !isTried) return [];
      const port = stream === "refused" || stream === "silent" ? stream : stream && "open";
      const agoMs = isDead ? member.agoMs : 0;
      return [{ ...member, port: port ?? member.port, agoMs, isTried }];
    })
    .toSorted((a, b) => a.agoMs - b.agoMs);
}

function isAlone({ name, members }: NodeReport): boolean {
  const others = members.filter((member) => member.name !== name && member.state !== "left");
  return others.length > 1 && !others.some(isLive);
}

/**
 * Groups lost members by their time of death, unless they all share one trait, and then by the
 * result of connecting to their ports. Deaths that are old enough to be notes are not split by
 * time.
 */
function together(
  lost: readonly Lost[],
  rest: readonly ReportedMember[],
  noteAfter: number,
): Lost[][] {
  const isOne = traitOf(lost, rest)?.count === lost.length;
  let [burst, lastMs] = [0, 0];
  const bursts = groupBy(lost, ({ agoMs }) => {
    if (!isOne && agoMs - lastMs > SETTLED_MS) burst++;
    lastMs = agoMs;
    return agoMs > noteAfter ? -1 : burst;
  });
  return bursts.flatMap((group) => {
    const usual = group.find(({ port }) => port)?.port;
    return groupBy(group, ({ port = usual }) => port);
  });
}

function membersLost(
  observer: string,
  group: readonly Lost[],
  rest: readonly ReportedMember[],
  isAll: boolean,
): Finding {
  const about = names(group).toSorted();
  const [first] = group as [Lost];
  const { name, address, agoMs } = first;
  const isDead = !group.some(isLive);
  const isTried = group.some((one) => one.isTried);
  const [seen, causes] = evidenceOf(group);
  const since = agoMs > 0 ? ` for ${time(agoMs)}` : "";
  let what = `${name} at ${address} ${isDead ? `has been dead${since}` : "does not answer"}`;
  if (group.length > 1) {
    const subject = `${isAll ? "The " : ""}${group.length} ${isDead ? "dead" : "unreachable"} members`;
    const span = ` The first died ${time(oldest(group))} ago and the last ${time(agoMs)} ago`;
    what = `${subject} ${shared(group, rest)} ${namesOf(about)}${isDead ? `.${span}` : ""}`;
  }
  const listed = about.length > 5 ? "NAME..." : about.map(shellWord).join(" ");
  return {
    code: isTried ? "unreachable" : "member-dead",
    about: isTried && group.some(({ port }) => port === "silent") ? [observer, ...about] : about,
    sentence: `${what}, as ${observer} sees it.${seen}${sideOf(observer, group, rest)}`,
    cure:
      `${causes} \`hearsay explain ${shellWord(name)}\` shows how it was lost. Only if the members will not return, run ` +
      `\`hearsay force-leave ${listed}\`.`,
  };
}

function clusterSplit(
  observer: string,
  lost: readonly Lost[],
  rest: readonly ReportedMember[],
): Finding {
  const about = names(lost).toSorted();
  const trait = traitOf(lost, rest);
  const common = trait?.count === lost.length ? ` They all have ${trait.label}.` : "";
  return {
    code: lost.every(isLive) ? "unreachable" : "cluster-split",
    about: [observer, ...about],
    sentence: `${observer} has lost ${namesOf(about)}, which other nodes see as alive.${common}${sideOf(observer, lost, rest)}`,
    cure: `The network is partitioned between ${observer} and these members, or was for a long time: check routes and firewalls. If the partition has healed, run \`hearsay join\` with the address of one of them.`,
  };
}

function nodeAlone(name: string, lost: readonly Lost[]): Finding {
  const [seen, causes] = evidenceOf(lost);
  return {
    code: "node-alone",
    about: [name],
    sentence: `${name} has lost all other members: ${namesOf(names(lost).toSorted())} ${lost.length > 1 ? "do" : "does"} not answer.${seen}`,
    cure: `${causes} The node reconnects automatically when the other members are reachable again.`,
  };
}

/**
 * Returns a sentence about the members' ports, if all tested ports gave the same result, and the
 * possible causes.
 */
function evidenceOf(group: readonly Lost[]): [string, string] {
  const tried = group.flatMap(({ port }) => port ?? []);
  const port = new Set(tried).size === 1 ? tried[0] : undefined;
  const [seen, causes] = EVIDENCE[port ?? "none"];
  const some = tried.length < group.length ? ` to the ${tried.length} that were tried` : "";
  return [seen && ` Connections${some} ${seen}.`, causes];
}

function shared(group: readonly Lost[], rest: readonly ReportedMember[]): string {
  const trait = traitOf(group, rest);
  if (trait === undefined) return "are";
  const { label, count } = trait;
  return count === group.length ? `all have ${label}:` : `(${count} of them have ${label}) are`;
}

/**
 * Describes what the members on the observer's side have in common. Seen from inside an isolated
 * zone, the lost members share no trait, but the remaining members do.
 */
function sideOf(observer: string, lost: readonly Lost[], rest: readonly ReportedMember[]): string {
  const trait = lost.length < rest.length ? undefined : traitOf(rest, lost);
  return trait?.count === rest.length
    ? ` The ${rest.length} members on the side of ${observer} all have ${trait.label}.`
    : "";
}

function oldest(lost: readonly Lost[]): number {
  return lost.at(-1)?.agoMs ?? 0;
}

function names(members: readonly ReportedMember[]): string[] {
  return members.map(({ name }) => name);
}
