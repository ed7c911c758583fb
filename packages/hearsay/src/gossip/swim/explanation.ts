/**
 * Collects all that a node knows about why a member has its state.
 * @module
 */
import { later } from "../../core/kernel/index.ts";
import type { Incarnation, Instant } from "../../core/kernel/index.ts";
import type { Claims } from "./claims/claims.ts";
import type { Suspicions } from "./claims/suspicion.ts";
import type { HistoryEntry } from "./members/history.ts";
import type { LostMember } from "./members/lost-members.ts";
import { viewOf } from "./members/member.ts";
import type { Member, MemberView } from "./members/member.ts";

/** A suspicion that is running. */
export interface RunningSuspicion {
  readonly startedAt: Instant;
  /** The first accuser, and the members that have confirmed it since. */
  readonly by: string;
  readonly confirmedBy: readonly string[];
  /** The number of confirmations that reduce the timeout to its minimum. */
  readonly confirmationsNeeded: number;
  /** When the member is declared dead, unless it refutes or the timeout changes. */
  readonly deadline: Instant;
  /** Time added because this node was itself delayed. */
  readonly excusedMs: number;
}

/** Why a member has its current state, as plain data. `explainInWords` formats it as sentences. */
export interface Explanation {
  readonly name: string;
  /** The name of the node that gives the explanation. */
  readonly observer: string;
  /** The member, or `undefined` if the node has forgotten it. */
  readonly member: MemberView | undefined;
  /** The member's latest changes, oldest first. */
  readonly history: readonly HistoryEntry[];
  readonly suspicion: RunningSuspicion | undefined;
  /** Set if the member is dead and the node still tries to reach it. */
  readonly lost: LostMember | undefined;
  /** Gossip about the member up to this incarnation is ignored. */
  readonly forgottenUpTo: Incarnation | undefined;
  /** Lifeguard's local health score; 0 is healthy. */
  readonly localHealth: number;
}

/** All that this node knows of `name`, or `undefined` if that is nothing. */
export function explain(
  name: string,
  member: Member | undefined,
  claims: Claims,
  { observer, localHealth }: Pick<Explanation, "observer" | "localHealth">,
  now: Instant,
): Explanation | undefined {
  const history = claims.history.of(name, member);
  const lost = claims.lost.get(name);
  const forgottenUpTo = claims.forgotten.incarnationOf(name, now);
  const isKnown = member !== undefined || history.length > 0 || lost !== undefined;
  if (!isKnown && forgottenUpTo === undefined) return undefined;
  return {
    name,
    observer,
    member: member === undefined ? undefined : viewOf(member),
    history,
    suspicion: member === undefined ? undefined : runningSuspicion(member, claims.suspicions),
    lost,
    forgottenUpTo,
    localHealth,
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
