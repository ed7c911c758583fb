/**
 * The table of the fates that let a ring do without a member, and of the policies that accept them.
 *
 * Invariant: silence is no row of the table. Each row gives the time after which the member has
 * granted nothing, from which the waits for its leases and the memory of its ticks follow.
 * @see docs/protocols/recovery.md#fates
 * @module
 */
import { SECOND_MS } from "../../../../core/kernel/index.ts";
import type { Address, Instant } from "../../../../core/kernel/index.ts";
import type { Fate } from "../fates.ts";
import { UNLISTED_MS } from "../instance-list.ts";
import type { ViewMember } from "../replicated-state.ts";
import type { CandidateFacts, Election } from "../ring-state.ts";

export interface Absentee {
  readonly name: string;
  readonly voterId?: number;
  /** The processes whose end is the end of its vote. There are none if it may have a disk. */
  readonly processes: readonly string[];
}

type Answers = Election["answers"];
type Test = (facts: CandidateFacts, member: Absentee, answers: Answers) => number | false;

interface Row {
  readonly fate: Fate | "foreign" | "restarted" | "replaced" | "unlisted";
  /** A removed voter leaves the quorum, and the others stay in it without a vote. */
  readonly effect: "removed" | "restarted" | "stopped";
  readonly policy: "any" | "listed-majority";
  /** What shows that the member has admitted no others that this node has never seen. */
  readonly proof?: "list" | "lease";
  /** Returns the time after which the member has granted nothing, if it has this fate. */
  readonly test: Test;
}

export type Ending = Pick<Row, "fate" | "proof"> & { readonly since: Instant };

const LISTED = "listed-majority";

const TABLE: readonly Row[] = [
  { fate: "dismissed", effect: "removed", policy: "any", test: dismissed },
  { fate: "foreign", effect: "removed", policy: LISTED, test: foreign },
  { fate: "exited", effect: "stopped", policy: LISTED, proof: "lease", test: exited },
  { fate: "crashed", effect: "stopped", policy: LISTED, proof: "lease", test: crashed },
  { fate: "restarted", effect: "restarted", policy: "any", test: restarted },
  { fate: "replaced", effect: "restarted", policy: LISTED, test: replaced },
  { fate: "exited", effect: "stopped", policy: "any", proof: "list", test: exited },
  { fate: "unlisted", effect: "stopped", policy: LISTED, proof: "list", test: unlisted },
];

/** Returns the first fate of a member that the ring's policy accepts, and that has this effect. */
export function endingOf(
  facts: CandidateFacts,
  member: Absentee,
  answers: Answers,
  effect?: Row["effect"],
): Ending | undefined {
  const { ring, cluster } = facts;
  for (const { fate, policy, proof, test, ...row } of TABLE) {
    if ((effect ?? row.effect) !== row.effect || (policy !== "any" && !ring.dropsUnlisted))
      continue;
    if (proof === "list" && (!cluster.instances.isExpected || ring.rule === "none")) continue;
    const since = test(facts, member, answers);
    // A node without a replicated state has no lease, and applies the rules of a new ring instead.
    if (since === false || (proof === "lease" && ring.replicated && since >= ring.leasedUntil))
      continue;
    return { fate, since: since as Instant, ...(proof && { proof }) };
  }
  return undefined;
}

/** Returns the time of the last of these endings, if this node has seen each of them happen. */
export function seenEndOf(endings: readonly (Ending | undefined)[]): Instant | undefined {
  const last = Math.max(...endings.map((one) => (one?.proof === "lease" ? one.since : Infinity)));
  return Number.isFinite(last) ? (last as Instant) : undefined;
}

export function absenteeOf({ name, voterId, isVoter, process }: ViewMember): Absentee {
  const mayHaveDisk = process === undefined || (isVoter && process.hasDisk);
  return { name, voterId, processes: mayHaveDisk ? [] : [process.id] };
}

function dismissed({ cluster }: CandidateFacts, { name }: Absentee): number | false {
  return cluster.is(name, "dismissed") && cluster.recordOf(name).since;
}

/**
 * The member now has another cluster name. No member hears the new names of the last members that
 * leave a cluster which is being divided, so those count too.
 */
function foreign({ ring, cluster }: CandidateFacts, { name }: Absentee): number | false {
  const isForeign = (one: string): boolean =>
    cluster.recordOf(one).why === "otherCluster" && !cluster.live.has(one);
  const isDivided = (): boolean =>
    ring.replicated?.members.some((one) => isForeign(one.name)) === true;
  return (isForeign(name) || (cluster.is(name, "left") && isDivided())) && ring.leaderlessSince;
}

/** A process that is no longer starting has answered with the member's name, or from its disk. */
function restarted({ now }: CandidateFacts, member: Absentee, answers: Answers): number | false {
  const isFromDisk = answers.values().some(({ formerVoterId }) => formerVoterId === member.voterId);
  return (isFromDisk || answers.get(member.name)?.isStarting === false) && now;
}

/** Such a process has answered from the member's address. */
function replaced(
  { cluster, self }: CandidateFacts,
  member: Absentee,
  answers: Answers,
): number | false {
  const { address, state } = cluster.recordOf(member.name);
  if (address === undefined || member.processes.length === 0 || state === "live") return false;
  if (address === cluster.address && answers.has(self)) return cluster.startedAt;
  for (const [name, { isStarting }] of answers)
    if (!isStarting && cluster.addressOf(name) === address) return cluster.recordOf(name).joinedAt;
  return false;
}

/**
 * A false verdict has a whole lease to be refuted, unless a successor confirms the crash. A node
 * that has lost several members at once, and has no other, may be the one that is cut off.
 */
function crashed(facts: CandidateFacts, member: Absentee, answers: Answers): number | false {
  const { cluster } = facts;
  const { crash } = cluster.recordOf(member.name);
  if (crash === undefined || !member.processes.includes(crash.process)) return false;
  const isAtOnce = (at = Infinity): boolean => Math.abs(at - crash.at) < SECOND_MS;
  const isCutOff =
    cluster.live.size === 0 && cluster.namesWith((one) => isAtOnce(one.crash?.at)).length > 1;
  const isSettled = !isCutOff && facts.now >= settlesAt(facts, member.name);
  return (isSettled || endingOf(facts, member, answers, "restarted") !== undefined) && crash.at;
}

/** Returns the time from which the crash of a member counts. */
export function settlesAt({ ring, cluster, timing }: CandidateFacts, name: string): number {
  return (cluster.recordOf(name).crash?.at ?? Infinity) + Math.max(ring.graceMs, timing.graceMs);
}

/** Whether the ring's policy rules out that a failed member bootstraps the ring elsewhere. */
export function isWrittenOff(facts: CandidateFacts, answers: Answers, name: string): boolean {
  const member = { name, processes: [facts.cluster.recordOf(name).crash?.process ?? ""] };
  return endingOf(facts, member, answers) !== undefined;
}

/** Returns the addresses at which the ring's policy does not count the latest member as crashed. */
export function withoutCrashed(facts: CandidateFacts, addresses: readonly Address[]): Address[] {
  const { occupants } = facts.cluster;
  const hasCrashed = (name = ""): boolean =>
    facts.cluster.is(name, "crashed") && isWrittenOff(facts, new Map(), name);
  return addresses.filter((address) => !hasCrashed(occupants.get(address)));
}

function exited({ cluster }: CandidateFacts, { processes }: Absentee): number | false {
  const since = Math.max(...processes.map((process) => cluster.exitedAt(process) ?? Infinity));
  return Number.isFinite(since) && since;
}

/** A list that names this node must lack the member for `UNLISTED_MS`, and after its leases. */
function unlisted({ ring, cluster, timing }: CandidateFacts, member: Absentee): number | false {
  const { instances } = cluster;
  const { address, joinedAt } = cluster.recordOf(member.name);
  if (member.processes.length === 0 || instances.latest?.hasSelf !== true) return false;
  if (address !== undefined && instances.has(address)) return false;
  const droppedAt =
    (address && instances.unlistedSince(address)) ?? Math.max(ring.leaderlessSince, joinedAt);
  const dueAt = Math.max(
    (droppedAt as number) + UNLISTED_MS,
    ring.leaderlessSince + timing.graceMs,
  );
  return instances.latest.askedAt >= dueAt && ring.leaderlessSince;
}
