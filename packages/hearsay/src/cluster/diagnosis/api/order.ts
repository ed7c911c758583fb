/**
 * Orders findings by severity, except that a cause precedes the outage that it explains.
 * @module
 */
import type { Finding, FindingCode } from "./finding.ts";
import { hostOf } from "./groups.ts";
import type { NodeReport } from "./report.ts";

/**
 * The findings of critical alerts. A failing database precedes even these, because it causes halts.
 */
const CRITICAL: ReadonlySet<FindingCode> = new Set([
  "ring-halted",
  "job-halted",
  "cluster-split",
  "node-alone",
  "join-failed",
]);

/** Problems that keep a member from joining or voting. */
const CAUSES: ReadonlySet<FindingCode> = new Set([
  "key-differs",
  "label-differs",
  "cluster-differs",
  "duplicate-name",
  "duplicate-address",
  "tcp-blocked",
  "one-way",
  "path-stalled",
  "process-stuck",
  "snapshots-fail",
  "join-failed",
]);

export function ordered(findings: readonly Finding[], reports: readonly NodeReport[]): Finding[] {
  const absent = absentMembers(findings, reports);
  const halted = new Set(reports.flatMap(({ halts }) => halts.map(({ member }) => member)));
  const isCause = ({ code, about }: Finding): boolean =>
    CAUSES.has(code) &&
    about.some((name) => absent.has(name) || (code === "snapshots-fail" && halted.has(name)));
  const rank = (finding: Finding): number => {
    if (finding.isNote === true) return 4;
    if (finding.code === "database-failing") return 0;
    if (isCause(finding)) return 1;
    return CRITICAL.has(finding.code) ? 2 : 3;
  };
  return findings.toSorted((a, b) => rank(a) - rank(b));
}

/**
 * Returns the names of the nodes that have not joined a cluster, and the names and addresses of
 * missing voters.
 */
function absentMembers(findings: readonly Finding[], reports: readonly NodeReport[]): Set<string> {
  const alone = findings.flatMap(({ code, about, isNote }) =>
    code === "join-failed" && isNote !== true ? about : [],
  );
  const halts = reports.flatMap((report) => report.halts);
  const unjoined = [
    ...halts.flatMap(({ member, why }) => (why === "notReady" ? member : [])),
    ...reports.flatMap(({ name, members, halts: own = [] }) =>
      members.length === 1 && own.length > 0 ? name : [],
    ),
  ];
  const missing = new Set(halts.flatMap((halt) => halt.missing));
  const addresses = reports
    .flatMap(({ members }) => members.filter(({ name }) => missing.has(name)))
    .flatMap((member) => [member.address, hostOf(member)]);
  return new Set([...alone, ...unjoined, ...missing, ...addresses]);
}
