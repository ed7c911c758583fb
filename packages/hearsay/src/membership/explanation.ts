/**
 * Collects all that a node knows about why a member has its state.
 * @module
 */
import { later } from "../kernel/index.ts";
import type { Incarnation, Instant } from "../kernel/index.ts";
import type { Suspicions } from "./claims/suspicion.ts";
import type { Forgotten } from "./members/forgotten.ts";
import type { History, HistoryEntry } from "./members/history.ts";
import type { LocalMember } from "./members/local-member.ts";
import type { LostMember, LostMembers } from "./members/lost-members.ts";
import { viewOf } from "./members/member.ts";
import type { Member, MemberView } from "./members/member.ts";
import type { MemberTable } from "./members/member-table.ts";
import type { LocalHealth } from "./probing/local-health.ts";

/** A suspicion that is running. */
export interface RunningSuspicion {
  readonly startedAt: Instant;
  /** The first accuser, and the members that have confirmed it since. */
  readonly by: string;
  readonly confirmedBy: readonly string[];
  /** Confirmations that shrink it to its shortest. */
  readonly confirmationsNeeded: number;
  /** When the member is declared dead, unless it refutes or the timeout changes. */
  readonly deadline: Instant;
  /** Time added because this node was late itself. */
  readonly excusedMs: number;
}

/** Plain data; `explainInWords` turns it into sentences. */
export interface Explanation {
  readonly name: string;
  /** The node that explains. */
  readonly observer: string;
  /** The row, unless it is forgotten. */
  readonly member: MemberView | undefined;
  /** Its latest changes, oldest first. */
  readonly history: readonly HistoryEntry[];
  readonly suspicion: RunningSuspicion | undefined;
  /** Set if it is dead and the node still tries to reach it. */
  readonly lost: LostMember | undefined;
  /** Claims up to this incarnation are ignored. */
  readonly forgottenUpTo: Incarnation | undefined;
  /** Lifeguard's local health score; 0 is healthy. */
  readonly localHealth: number;
}

/** The parts that know something of a member. */
export interface Explainable {
  readonly table: MemberTable;
  readonly suspicions: Suspicions;
  readonly local: LocalMember;
  readonly health: LocalHealth;
  readonly history: History;
  readonly lost: LostMembers;
  readonly forgotten: Forgotten;
}

/** All that `parts` know of `name`, or `undefined` if that is nothing. */
export function explain(name: string, now: Instant, parts: Explainable): Explanation | undefined {
  const member = parts.table.get(name);
  const history = parts.history.of(name);
  const lost = parts.lost.get(name);
  const forgottenUpTo = parts.forgotten.incarnationOf(name, now);
  const isKnown = member !== undefined || history.length > 0 || lost !== undefined;
  if (!isKnown && forgottenUpTo === undefined) return undefined;
  return {
    name,
    observer: parts.local.member.name,
    member: member === undefined ? undefined : viewOf(member),
    history,
    suspicion: member === undefined ? undefined : runningSuspicion(member, parts.suspicions),
    lost,
    forgottenUpTo,
    localHealth: parts.health.score,
  };
}

function runningSuspicion(member: Member, suspicions: Suspicions): RunningSuspicion | undefined {
  const suspicion = suspicions.of(member);
  if (suspicion === undefined) return undefined;
  const { startedAt, by, confirmedBy, confirmationsNeeded, timeoutMs, excusedMs } = suspicion;
  const deadline = later(startedAt, timeoutMs + excusedMs);
  const names = [...confirmedBy];
  return { startedAt, by, confirmedBy: names, confirmationsNeeded, deadline, excusedMs };
}
