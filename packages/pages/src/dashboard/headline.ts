/**
 * The dashboard's headline, which names the worst problem among the members' states and the
 * doctor's findings.
 * @module
 */
import type { Finding, FindingCode } from "hearsay";
import type { ClusterSentence } from "../parts/cluster-sentence.ts";

const NETWORK = "The network between members is faulty";

/**
 * The headline for each finding. It is `undefined` if the members' states show the same problem
 * sooner, or if the finding is about the past.
 */
const HEADLINES: Readonly<Record<FindingCode, string | undefined>> = {
  "database-failing": "The database is failing",
  "ring-halted": "A ring has halted",
  "job-halted": "A job has no runner",
  "cluster-split": "The cluster is split",
  "join-failed": "This node could not join its cluster",
  "job-failing": "A job keeps failing",
  "replica-behind": "A replica of a map is behind",
  "snapshots-fail": "Snapshots of maps are failing",
  "nearly-full": "A member is near a limit",
  "messages-dropped": "Messages were dropped",
  "member-degraded": "A member is degraded",
  "member-slow": "A member is slow",
  "too-many-members": "A feature has too many members",
  "key-differs": "Encryption keys differ",
  "label-differs": "Labels differ",
  "cluster-differs": "Cluster names differ",
  "duplicate-address": "Two members have one address",
  "clock-off": "A clock is wrong",
  "udp-blocked": NETWORK,
  "udp-one-way": NETWORK,
  "tcp-blocked": NETWORK,
  "one-way": NETWORK,
  "packets-cut": NETWORK,
  "packets-lost": NETWORK,
  "path-stalled": NETWORK,
  "link-broken": NETWORK,
  "member-dead": undefined,
  "node-alone": undefined,
  unreachable: undefined,
  "process-stuck": undefined,
  "agent-silent": undefined,
  "loop-blocked": undefined,
  "duplicate-name": undefined,
};

/** These findings stop the application's work, which is worse than a dead member. */
const OUTAGES: ReadonlySet<FindingCode> = new Set([
  "database-failing",
  "ring-halted",
  "job-halted",
  "cluster-split",
  "join-failed",
]);

export function hasHeadline({ code, isNote }: Pick<Finding, "code" | "isNote">): boolean {
  return isNote !== true && HEADLINES[code] !== undefined;
}

export function isOutage({ code, isNote }: Pick<Finding, "code" | "isNote">): boolean {
  return isNote !== true && OUTAGES.has(code);
}

/**
 * @param findings the findings, sorted worst first, with each cause before the outage that it
 * explains
 */
export function headline(
  members: ClusterSentence,
  findings: readonly Pick<Finding, "code" | "isNote">[],
): ClusterSentence {
  const worst = findings.find(hasHeadline);
  const main = worst && HEADLINES[worst.code];
  if (worst === undefined || main === undefined) return members;
  const outage = findings.find(isOutage);
  if (members.tone === "dead" && outage === undefined) {
    return { ...members, detail: `${members.detail} ${main}.` };
  }
  const symptom = outage === undefined || outage === worst ? "" : `${HEADLINES[outage.code]}. `;
  const detail = `${symptom}${members.main}. ${members.detail}`.trimEnd();
  return { tone: outage === undefined ? "suspect" : "dead", main, detail };
}
