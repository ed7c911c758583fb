/**
 * Members that some nodes see dead: a crash, a node that is cut off, or a cluster that is split.
 *
 *     dead to all that were asked ─▶ member-dead, a note after some time
 *     alive to others ─────────────▶ cluster-split
 *     all others dead ─────────────▶ node-alone
 *
 * @module
 */
import { assertNever } from "../kernel/index.ts";
import type { Finding } from "./finding.ts";
import type { NodeReport, ReportedMember } from "./report.ts";
import { shellWord } from "./shell-word.ts";

/** After this time, nodes that reach each other agree on which members are alive. */
const SETTLED_MS = 120_000;

/** The findings about dead members, unless another finding is about them. */
export function deaths(
  reports: readonly NodeReport[],
  explained: ReadonlySet<string>,
  noteAfterMs: number,
): Finding[] {
  const living = new Set<string>();
  for (const { members } of reports) {
    for (const { name, state } of members) if (isThere(state)) living.add(name);
  }
  const alone = reports.filter(({ name, members }) => {
    const others = members.filter((member) => member.name !== name);
    const dead = others.filter(({ state }) => state === "dead");
    return dead.length > 1 && !others.some(({ state }) => isThere(state));
  });
  const others = reports.filter((report) => !alone.includes(report));
  return [
    ...alone.map(nodeAlone),
    ...others.flatMap((report) => clusterSplit(report, living, explained)),
    ...others.flatMap((report) => {
      return deadMembers(report, noteAfterMs).filter(({ about: [name = ""] }) => {
        return !living.has(name) && !explained.has(name);
      });
    }),
  ];
}

function deadMembers({ name, members }: NodeReport, noteAfterMs: number): Finding[] {
  const dead = members.filter(({ state }) => state === "dead");
  // Where so many are dead, the network may be cut, and that stays news as long as it lasts.
  const isHalf = 2 * dead.length >= members.filter(({ state }) => state !== "left").length;
  return dead.map((member) => {
    const isNote = !isHalf && member.agoMs !== undefined && member.agoMs > noteAfterMs;
    return memberDead(name, member, isNote);
  });
}

/** Nodes learn of a member's return within seconds, at the latest by a state exchange. */
function clusterSplit(
  { name: observer, members }: NodeReport,
  living: ReadonlySet<string>,
  explained: ReadonlySet<string>,
): Finding[] {
  const lost = members.filter(({ name, state, agoMs = 0 }) => {
    return state === "dead" && agoMs > SETTLED_MS && living.has(name) && !explained.has(name);
  });
  if (lost.length === 0) return [];
  return [
    {
      code: "cluster-split",
      about: [observer, ...lost.map(({ name }) => name)],
      sentence: `${observer} takes ${namesOf(lost.map(({ name }) => name))} for dead, and other agents see them alive.`,
      cure:
        `The network between ${observer} and them is cut, or was for long: look at routes and firewalls. If it is whole again, ` +
        `join them by hand: \`hearsay join\` with the address of one of them.`,
    },
  ];
}

function nodeAlone({ name, members }: NodeReport): Finding {
  const dead = members.filter(({ state }) => state === "dead");
  return {
    code: "node-alone",
    about: [name],
    sentence: `${name} has lost all others: ${namesOf(dead.map((member) => member.name))} do not answer.`,
    cure:
      `Most likely ${name} is cut off: look at the network, the firewall and the address of its machine, and ask an agent on ` +
      "another one. The node finds the others by itself when they can be reached again.",
  };
}

/** The first five, and how many more. */
export function namesOf(all: readonly string[]): string {
  const names = all.slice(0, 5);
  const more = all.length > names.length ? ` and ${all.length - names.length} more` : "";
  return names.join(", ") + more;
}

function memberDead(
  observer: string,
  { name, address, agoMs }: ReportedMember,
  isNote: boolean,
): Finding {
  const since = agoMs === undefined ? "" : ` for ${time(agoMs)}`;
  return {
    code: "member-dead",
    about: [name],
    sentence: `${name} at ${address} has been dead${since}, as ${observer} sees it.`,
    cure:
      `If it should run, start it again; \`hearsay explain ${shellWord(name)}\` says how it was lost. If it is gone for good, ` +
      `\`hearsay force-leave ${shellWord(name)}\` declares that it has left.`,
    ...(isNote && { isNote }),
  };
}

export function isThere(state: ReportedMember["state"]): boolean {
  switch (state) {
    case "alive":
    case "suspect":
      return true;
    case "dead":
    case "left":
      return false;
    default:
      return assertNever(state);
  }
}

export function seconds(ms: number): string {
  return ms < 1000 ? `${Math.round(ms)} ms` : `${(ms / 1000).toFixed(1)} s`;
}

/** Of minutes, hours and days the largest that fits: `3 hours`. */
export function time(ms: number): string {
  const units = [
    [86_400_000, "day"],
    [3_600_000, "hour"],
    [60_000, "minute"],
  ] as const;
  for (const [unit, word] of units) {
    const count = Math.floor(ms / unit);
    if (count > 0) return `${count} ${word}${count === 1 ? "" : "s"}`;
  }
  return seconds(ms);
}
