/**
 * Brings the report of an examination up to date with the current members.
 *
 * An examination takes seconds, and a large cluster is examined rarely. The findings are therefore
 * derived from the current members, and the report adds only the evidence that still applies. This
 * way, the advice changes together with the headline.
 * @module
 */
import type { NodeReport } from "hearsay";
import type { Address } from "hearsay/kernel";
import type { MemberJson } from "../../../agent/src/answers/members.ts";

export interface Examined {
  readonly report: NodeReport;
  /** The time at which the examination began, by the agent's clock. */
  readonly at: number;
}

export interface Current {
  readonly observer: string;
  readonly members: ReadonlyMap<string, MemberJson>;
  readonly halts: NodeReport["halts"] | undefined;
  readonly now: number;
}

/** The report of a node that has observed nothing. */
const NOTHING: Omit<NodeReport, "name"> = {
  address: "" as Address,
  tcpOnly: false,
  members: [],
  paths: [],
  conflicts: [],
  refusals: [],
  pauses: [],
  snapshots: [],
  brokenLinks: [],
  halts: [],
  seeds: [],
  clockOffMs: 0,
  examinedMs: 0,
};

/** The names of the members that have changed their state since the examination began. */
export function changedSince({ report, at }: Examined, members: Current["members"]): Set<string> {
  const before = new Map(report.members.map(({ name, state }) => [name, state]));
  const names = new Set([...before.keys(), ...members.keys()]);
  return new Set(
    names.values().filter((name) => {
      const member = members.get(name);
      if (member === undefined) return before.get(name) !== "left";
      return member.state !== before.get(name) || Date.parse(member.since) > at;
    }),
  );
}

export function currentReport(examined: Examined | undefined, current: Current): NodeReport {
  const { observer, members, now } = current;
  const report = examined?.report ?? { ...NOTHING, name: observer };
  const changed = examined ? changedSince(examined, members) : new Set<string>();
  const isIn = (name: string, ...states: MemberJson["state"][]): boolean =>
    states.some((state) => state === members.get(name)?.state);
  const isRunning = ({ member }: { member: string }): boolean =>
    !changed.has(member) || isIn(member, "alive", "suspect");
  const tested = new Map(report.members.map((member) => [member.name, member]));
  return {
    ...report,
    members: Array.from(members.values(), ({ name, state, tags, since, ...member }) => {
      const address = member.address as Address;
      const agoMs = Math.max(0, now - Date.parse(since));
      return { ...(!changed.has(name) && tested.get(name)), name, address, state, tags, agoMs };
    }),
    // A failed test still explains why a member has since become suspect or dead.
    paths: report.paths.filter(({ name, packets, stream }) => {
      const hasFailed = packets.answered === 0 && stream !== "answered";
      return !changed.has(name) || (hasFailed && isIn(name, "suspect", "dead"));
    }),
    brokenLinks: report.brokenLinks.filter(isRunning),
    halts: current.halts ?? report.halts,
    failingJobs: report.failingJobs?.filter(isRunning),
    nearlyFull: report.nearlyFull?.filter(isRunning),
    conditions: report.conditions?.filter(isRunning),
    degraded: report.degraded?.filter(({ name }) => isRunning({ member: name })),
  };
}
