/**
 * Decides whether a node may act in a ring now. If it may not, explains why, and what an operator
 * can do.
 * @module
 */
import type { Instant } from "../../../../core/kernel/index.ts";
import type { Refused, SideRefusal } from "../../../../cluster/ownership/index.ts";
import { laterStateHolder } from "../recovery/later-state.ts";
import { awaitsCall, seedObstacle } from "../recovery/seed-check.ts";
import { SEED_WAIT_MS } from "../seed-list.ts";
import { viewsOf } from "../replicated-state.ts";
import type { ViewMember } from "../replicated-state.ts";
import { isLeased, isQuorum } from "../quorums.ts";
import type { QuorumRule } from "../quorums.ts";
import type { CandidateFacts, Fence, ListObstacle, RingState } from "../ring-state.ts";
import type { ClusterState } from "../cluster-state.ts";
import { votersOf } from "../consensus/vote-count.ts";
import { fenceOf } from "./fence.ts";
import { otherPolicyOf } from "./tick-memory.ts";

/** The reason why a node may not act, with a remedy. */
export interface Halt extends Refused<SideRefusal | "notReady"> {
  readonly cure: string;
  /** The members whose return, or removal by an operator, would end the halt. */
  readonly missing: readonly string[];
}

/**
 * The number of member names in a message about a halt, so that the message fits on one line. The
 * other members are only counted.
 */
const MAX_LISTED = 5;
const OPEN =
  "A member that has restarted votes only after it has opened the map or ring again, and while its disk works";
const SLOW = 'If round trips take more than a second, use the preset "wan"';
const CONNECT =
  "If this persists, check that the members can reach each other over TCP, and that none is blocked";
const REMOVE = "If they have exited permanently, remove each with forceLeave";

const FENCES: Readonly<Record<Fence["cause"], readonly [cause: string, cure: string]>> = {
  blocked: ["this node was blocked, and has had no answer since", CONNECT],
  addressLost: ["this host has lost the node's address", "Restore the address"],
  unlisted: [
    "discovery may have dropped this node",
    "Restore the connection to those members, and check that discovery lists this node",
  ],
};

/**
 * Every election writes to the disk, so a write that has taken less time than this does not explain
 * a halt.
 */
const SLOW_WRITE_MS = 250;

const DISK_HALT: Halt = {
  why: "noLease",
  words: "this node waits for its disk to store its votes, and does not vote until then",
  cure: "Free space on the disk or repair it, or start this node without snapshots",
  missing: [],
};

const CALL_HALT: Halt = {
  why: "notAgreed",
  words: `this node starts no ring in its first ${SEED_WAIT_MS / 1000} s in a cluster, because running members may not have found it yet`,
  cure: "Allow more time for the first call after a start",
  missing: [],
};

const UNRESOLVED_HALT: Halt = {
  why: "notAgreed",
  words:
    "this node starts no ring while its seeds or its discovery give no address, because other members may run the ring",
  cure: "Check the names of the seeds, or the discovery provider",
  missing: [],
};

export function mayAct(ring: Readonly<RingState>, now: Instant): boolean {
  if (ring.committed === undefined) return false;
  return !isLeased(ring.rule) || (ring.leaseUntil !== undefined && now < ring.leaseUntil);
}

/** Whether a member answers, as far as this node knows. */
export function isReachable(
  ring: Readonly<RingState>,
  cluster: ClusterState,
  name: string,
): boolean {
  if (!cluster.live.has(name) || cluster.is(name, "gone")) return false;
  return !ring.unanswered.has(name);
}

/** Describes why a node may not act, or why it has no leader. */
export function haltOf(facts: CandidateFacts): Halt {
  const { ring, cluster, self, now } = facts;
  const { rule, replicated, awaited } = ring;
  const { isFailing, saved, asked, askedAt } = ring.disk;
  if (saved < asked && (isFailing || now - askedAt >= SLOW_WRITE_MS)) return DISK_HALT;
  if (ring.obstacle !== undefined) return listHalt(facts, ring.obstacle);
  if (rule === "arbiter" && (awaited?.length ?? 0) === 0) return arbitratedHalt(ring);
  const fence = ring.doubt ?? fenceOf(facts);
  if (fence !== undefined && (ring.role.lead ?? awaited) !== undefined) {
    const [cause, cure] = FENCES[fence.cause];
    const others = fence.names.length > 0 ? named(facts, fence.names) : "a listed instance";
    const words = `${cause}, so ${others} may have continued without this node`;
    return {
      why: awaited ? "memberMissing" : "noLease",
      words,
      cure: `${cure}. ${REMOVE}`,
      missing: fence.names,
    };
  }
  const isHere = ({ name, voterId }: ViewMember): boolean => {
    if (name === self) return voterId === ring.voterId;
    return isReachable(ring, cluster, name);
  };
  const views = replicated === undefined || !isLeased(rule) ? [] : viewsOf(replicated);
  // Members that restarted without their state cannot vote while others are missing. So elections
  // can fail although enough members are present.
  const isStuck = ring.role.leader === undefined && ring.failures > 0;
  const short = views.filter((view) => !isQuorum(rule, votersOf(view, isHere)));
  // During a view change, both views count. Report the missing members of both, so that an operator
  // learns of all of them at once.
  const waiting = (short.length === 0 && isStuck ? views : short).flat();
  const needed = waiting.filter(({ name, isVoter }) => isVoter && !cluster.is(name, "dismissed"));
  const voters = [...new Map(needed.map((one) => [one.voterId, one])).values()];
  // Never report an earlier process of this node as missing. It cannot vote, but an operator can
  // neither bring it back nor remove it.
  const isSeen = (one: ViewMember): boolean => one.name === self || isHere(one);
  const missing = [...new Set(voters.filter((one) => !isSeen(one)).map(({ name }) => name))];
  if (missing.length > 0) {
    const seen = `${voters.filter(isSeen).length} of ${voters.length} voters`;
    const words = `this node sees ${seen}, without ${named(facts, missing)}`;
    const areRunning = missing.every((name) => cluster.live.has(name) && !cluster.is(name, "gone"));
    const hasDisk = voters.some((one) => !isSeen(one) && one.process?.hasDisk === true);
    const cure = areRunning ? `${CONNECT}. ${OPEN}. ${SLOW}` : cureOf(facts, missing, hasDisk);
    return { why: whyOf(rule), words, cure, missing };
  }
  if (awaited !== undefined && awaited.length > 0) {
    const keeper = cluster.offlineStates.get(ring.name)?.name;
    const words =
      keeper !== undefined && awaited.includes(keeper)
        ? `the ring's latest state is on the disk of ${keeper}, so this node waits for ${named(facts, awaited)}`
        : `the ring may still be active on ${named(facts, awaited)}, which this node does not see`;
    return {
      why: whyOf(rule),
      words,
      cure: cureOf(facts, awaited, ring.disk.isUsed),
      missing: awaited,
    };
  }
  const policy = otherPolicyOf(ring);
  if (policy !== undefined) {
    const words = `other members have opened the ring earlier with ${describePolicy(policy)}, and do its work until they close`;
    const cure =
      "Finish the deployment that changes the policy, or set the same policy on all nodes";
    return { why: "notAgreed", words, cure, missing };
  }
  const seen = replicated?.members.filter(isHere).length ?? 0;
  if (typeof rule === "number" && seen < rule) {
    const words = `this node sees fewer members with the ring open than the quorum, which is ${rule}`;
    return { why: "noQuorum", words, cure: "Start more members", missing };
  }
  if (awaited !== undefined && isLeased(rule)) {
    const words = "the voters that this node sees have no quorum";
    return {
      why: whyOf(rule),
      words,
      cure: "The ERR_HALTED error on those members names the missing members",
      missing,
    };
  }
  if (replicated === undefined && ring.role.leader === undefined) {
    if (awaitsCall({ ring, cluster }, now))
      return cluster.seeds.isUnresolved ? UNRESOLVED_HALT : CALL_HALT;
    // Check the seeds here, because a node that keeps yielding to other candidates never finishes
    // an election that would find this obstacle.
    const silent = seedObstacle(facts, cluster.participants.length + 1);
    if (silent !== undefined && isLeased(rule)) return listHalt(facts, silent);
  }
  const holder = laterStateHolder(ring);
  if (holder !== undefined) {
    const words = `${holder} has a later state of the ring than this node`;
    const cure = "The ERR_HALTED error on that member names the missing members";
    return { why: "notAgreed", words, cure, missing };
  }
  const unopened = ring.starting.filter((name) =>
    views.some((view) => view.some((one) => one.isVoter && one.name === name)),
  );
  if (isStuck && unopened.length > 0) {
    const why = ring.committed === undefined ? "notAgreed" : "noLease";
    const words = `this node waits for the votes of ${named(facts, unopened)}`;
    return { why, words, cure: OPEN, missing: unopened };
  }
  const unanswered = [...ring.unanswered];
  const waits =
    unanswered.length > 0 ? `, and waits for an answer from ${named(facts, unanswered)}` : "";
  if (ring.committed === undefined) {
    const words = `this node has not agreed with others yet on who belongs to the ring${waits}`;
    return {
      why: "notAgreed",
      words,
      cure: `${CONNECT}. ${OPEN}${isLeased(rule) ? `. ${SLOW}` : ""}`,
      missing,
    };
  }
  const lack = isLeased(rule) ? "the lease of this node has expired" : "this node has no leader";
  return { why: "noLease", words: `${lack}${waits}`, cure: `${CONNECT}. ${SLOW}`, missing };
}

/** The remedies for missing members. Only `"listed-majority"` takes an address for an identity. */
function cureOf(
  { ring, cluster }: CandidateFacts,
  names: readonly string[],
  hasDisk: boolean,
): string {
  const mayRun = names.some((name) => !cluster.is(name, "stopped"));
  const byAddress = ring.dropsUnlisted && names.every((name) => cluster.addressOf(name));
  const same = hasDisk ? "snapshot directory" : byAddress ? "address" : "name";
  const restart = `each of those members with the same ${same}`;
  return `${mayRun ? "Restore the connection, or restart" : "Restart"} ${restart}. ${REMOVE}`;
}

function named({ cluster }: CandidateFacts, names: readonly string[]): string {
  const addresses = names.map((name) => cluster.addressOf(name) ?? "an unknown address");
  return `${listed(names)} (at ${listed(addresses)})`;
}

function listHalt(facts: CandidateFacts, obstacle: ListObstacle): Halt {
  const halt = { why: "notAgreed", missing: [] } as const;
  if (obstacle.type === "silentSeeds" && obstacle.lost !== undefined) {
    const words = `the members ${named(facts, obstacle.lost)} are unreachable, but may run the ring on the other side of a partition`;
    return { ...halt, words, cure: cureOf(facts, obstacle.lost, false), missing: obstacle.lost };
  }
  if (obstacle.type === "silentSeeds") {
    const words = `no answer comes from the configured addresses ${listed(obstacle.addresses)}, where a majority may already run the ring`;
    const cure =
      "Restore the connection to these instances, and remove the addresses of retired instances from the seeds or the list";
    return { ...halt, words, cure };
  }
  if (obstacle.type === "unanswered") {
    const words = `discovery lists ${listed(obstacle.addresses)}, where no member of this cluster answers`;
    const cure =
      "Restore the connection to these instances, or remove them from the platform. If a deployment has replaced them, open the ring at startup, so that it passes to the new instances";
    return { ...halt, words, cure };
  }
  const words =
    obstacle.type === "noList"
      ? "discovery has not answered, so other instances may be acting"
      : "discovery has not given a current list that includes this instance";
  return {
    ...halt,
    words,
    cure: "Check that it lists all instances, also those that are not ready",
  };
}

function arbitratedHalt({ arbitration, run, committed, claimsRows }: Readonly<RingState>): Halt {
  const { leader } = arbitration;
  const store = claimsRows ? "the database" : "the arbiter";
  const isOthers = leader !== undefined && leader.run !== run && leader.seats.length > 0;
  // The record of an unknown leader has no name.
  const isNamed = isOthers && leader.coordinator !== "";
  const words = isNamed
    ? `this node has no lease: when it last read ${store}, ${leader.coordinator} was the leader`
    : `this node has no lease: ${store} has not confirmed one`;
  const reach = isNamed ? ", that this node can reach the leader" : "";
  const cure = `Check that ${store} answers${reach}, and that all members are in one cluster`;
  return { why: committed === undefined ? "notAgreed" : "noLease", words, cure, missing: [] };
}

function whyOf(rule: QuorumRule): SideRefusal {
  if (typeof rule === "number") return "noQuorum";
  if (rule === "oldest") return "withoutOldest";
  return rule === "none" ? "memberMissing" : "minority";
}

/** Formats another member's policy for a message. A database looks like any other arbiter. */
export function describePolicy(rule: string): string {
  return rule === "arbiter" ? "a database or an arbiter" : `the policy ${rule}`;
}

/** Formats a list of names for a message, and truncates it after `MAX_LISTED` names. */
export function listed(names: readonly string[]): string {
  const shown = names.slice(0, MAX_LISTED).join(", ");
  return names.length > MAX_LISTED ? `${shown} and ${names.length - MAX_LISTED} more` : shown;
}
