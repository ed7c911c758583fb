/**
 * The table of the fates that let a ring do without a member, and of the policies that accept them.
 *
 * Invariant: silence is no row of the table. Each row gives the time after which the member has
 * granted nothing, from which the waits for its leases and the memory of its ticks follow.
 * @see docs/protocols/recovery.md#fates
 * @module
 */
import { later, SECOND_MS } from "../../../../core/kernel/index.ts";
import type { Instant } from "../../../../core/kernel/index.ts";
import type { ViewMember } from "../replicated-state.ts";
import type { CandidateFacts, Election } from "../ring-state.ts";

/** Under `"listed-majority"`, a member counts as stopped when it has been unlisted for this long. */
export const UNLISTED_MS: number = 20 * SECOND_MS;

export interface Absentee {
  readonly name: string;
  readonly voterId?: number;
  /** The processes whose end is the end of its vote. There are none if it may have a disk. */
  readonly processes: readonly string[];
}

type Answers = Election["answers"];
type Test = (facts: CandidateFacts, member: Absentee, answers: Answers) => number | false;

interface Row {
  readonly fate: "dismissed" | "restarted" | "exited" | "unlisted";
  /** A removed voter leaves the quorum, and the others stay in it without a vote. */
  readonly effect: "removed" | "restarted" | "stopped";
  readonly policy: "any" | "listed-majority";
  /** What shows that the member has admitted no others that this node has never seen. */
  readonly proof?: "list";
  /** Returns the time after which the member has granted nothing, if it has this fate. */
  readonly test: Test;
}

export type Ending = Pick<Row, "fate" | "proof"> & { readonly since: Instant };

const TABLE: readonly Row[] = [
  { fate: "dismissed", effect: "removed", policy: "any", test: dismissed },
  { fate: "restarted", effect: "restarted", policy: "any", test: restarted },
  { fate: "exited", effect: "stopped", policy: "any", proof: "list", test: exited },
  { fate: "unlisted", effect: "stopped", policy: "listed-majority", proof: "list", test: unlisted },
];

/** Returns the first fate of a member that has this effect, and that the ring's policy accepts. */
export function endingOf(
  facts: CandidateFacts,
  member: Absentee,
  effect: Row["effect"],
  answers: Answers,
): Ending | undefined {
  const { ring, cluster } = facts;
  for (const { fate, policy, proof, test, ...row } of TABLE) {
    if (row.effect !== effect || (policy !== "any" && !ring.dropsUnlisted)) continue;
    if (proof === "list" && (!cluster.instances.isExpected || ring.rule === "none")) continue;
    const since = test(facts, member, answers);
    if (since !== false) return { fate, since: since as Instant, ...(proof && { proof }) };
  }
  return undefined;
}

export function absenteeOf({ name, voterId, isVoter, process }: ViewMember): Absentee {
  const mayHaveDisk = process === undefined || (isVoter && process.hasDisk);
  return { name, voterId, processes: mayHaveDisk ? [] : [process.id] };
}

function dismissed({ cluster, now }: CandidateFacts, { name }: Absentee): number | false {
  return cluster.is(name, "dismissed") && now;
}

/** A process that is no longer starting has answered with the member's name, or from its disk. */
function restarted({ now }: CandidateFacts, member: Absentee, answers: Answers): number | false {
  const isFromDisk = answers.values().some(({ formerVoterId }) => formerVoterId === member.voterId);
  return (isFromDisk || answers.get(member.name)?.isStarting === false) && now;
}

function exited({ cluster }: CandidateFacts, { processes }: Absentee): number | false {
  const since = Math.max(...processes.map((process) => cluster.exitedAt(process) ?? Infinity));
  return Number.isFinite(since) && since;
}

function unlisted(facts: CandidateFacts, member: Absentee, answers: Answers): number | false {
  const isGone = member.processes.length > 0 && isUnlisted(facts, answers, member.name);
  return isGone && facts.ring.leaderlessSince;
}

/**
 * The list must include this node, and must be requested after the member has been unlisted for
 * `UNLISTED_MS` and after its leases ended.
 */
export function isUnlisted(step: CandidateFacts, answers: Answers, name: string): boolean {
  const { ring, cluster, timing } = step;
  const { instances } = cluster;
  if (!ring.dropsUnlisted || instances.latest?.hasSelf !== true) return false;
  const address = cluster.addressOf(name);
  if (address && instances.has(address) && !hasAnswerFromAddress(step, answers, name)) return false;
  const since = (address && instances.unlistedSince(address)) ?? ring.leaderlessSince;
  const leasesEndAt = later(ring.leaderlessSince, timing.graceMs);
  return instances.latest.askedAt >= Math.max(later(since as Instant, UNLISTED_MS), leasesEndAt);
}

export function hasAnswerFromAddress(
  { cluster }: CandidateFacts,
  answers: Answers,
  name: string,
): boolean {
  const address = cluster.addressOf(name);
  return answers.keys().some((other) => cluster.addressOf(other) === address);
}
