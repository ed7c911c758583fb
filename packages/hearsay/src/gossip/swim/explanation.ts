/**
 * Explains why a member has its state: collects what this node knows, and formats it as sentences.
 * @module
 */
import { earlier, later, addressHost, assertNever } from "../../core/kernel/index.ts";
import type { Incarnation, Instant } from "../../core/kernel/index.ts";
import type { Claims } from "./claims/claims.ts";
import type { Suspicions } from "./claims/suspicion.ts";
import type { HistoryEntry } from "./members/history.ts";
import type { LostMember } from "./members/lost-members.ts";
import { viewOf } from "./members/member.ts";
import type { Member, MemberView } from "./members/member.ts";
import type { Informant, Reason } from "./reasons.ts";

/** A suspicion that is in progress. */
export interface RunningSuspicion {
  readonly startedAt: Instant;
  /**
   * The member that first raised the suspicion. `confirmedBy` lists the members that have confirmed
   * it since.
   */
  readonly by: string;
  readonly confirmedBy: readonly string[];
  /** The number of confirmations that reduce the timeout to its minimum. */
  readonly confirmationsNeeded: number;
  /**
   * The time at which the member is declared dead, unless it refutes the suspicion or the timeout
   * changes.
   */
  readonly deadline: Instant;
  /** The time that was added to the timeout because this node was itself delayed. */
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
  /** The attempts to reconnect, if the member is dead and the node still tries to reach it. */
  readonly lost: LostMember | undefined;
  /** Gossip about the member up to this incarnation is ignored. */
  readonly forgottenUpTo: Incarnation | undefined;
  /** Lifeguard's local health score; 0 is healthy. */
  readonly localHealth: number;
}

/**
 * Returns everything that this node knows about the member `name`, or `undefined` if it knows
 * nothing.
 */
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
  const deadline = earlier(suspicion.verifiedAt, later(startedAt, timeoutMs + excusedMs));
  const names = [...confirmedBy];
  return { startedAt, by, confirmedBy: names, confirmationsNeeded, deadline, excusedMs };
}

// The rest of this file formats explanations as English sentences, from the observing node's point
// of view.

type ProbeFailed = Extract<Reason, { readonly type: "probeFailed" }>;

/**
 * Describes a reason in one clause, such as `no answer to probe 17 within 1.0 s, nor through d, e,
 * nor over TCP`.
 */
export function reasonText(reason: Reason): string {
  switch (reason.type) {
    case "started":
      return "started here";
    case "heardAlive":
      return `learned ${sourceClause(reason.from)}`;
    case "refuted":
      return `it refuted the suspicion (${source(reason.from)})`;
    case "refuting":
      return `${describeRefuting(reason)} (${source(reason.from)})`;
    case "moved":
      return `its address was ${reason.previous} before (${source(reason.from)})`;
    case "tagsChanged":
      return `it changed its tags (${source(reason.from)})`;
    case "tagsSet":
      return "the tags of this node were set";
    case "probeFailed":
      return describeProbe(reason);
    case "accused":
      return `${reason.by} suspects it (${source(reason.from)})`;
    case "toldByState":
      return `reported ${reason.state} (${source(reason.from)})`;
    case "otherCluster":
      return "it now has a different cluster name";
    case "suspicionExpired":
      return `suspected by ${reason.by}${confirmed(reason.confirmedBy)}, not refuted within ${seconds(reason.timeoutMs)}`;
    case "declaredDead":
      return `${reason.by} declared it dead (${source(reason.from)})`;
    case "crashed":
      return `its process crashed: the connection from ${reason.by} ended, and ${reason.witnesses.join(", ")} could not reach it`;
    case "restarted":
      return "a new process has taken its name";
    case "exited":
      return "its process has exited";
    case "left":
      return `it left the cluster (${source(reason.from)})`;
    case "leaving":
      return "this node is leaving the cluster";
    case "forcedOut":
      return "an operator removed it";
    case "nameTaken":
      return `another node uses its name (${source(reason.from)})`;
    default:
      // For an unknown reason from a newer version of the library, show only the type.
      return (reason as { type: string }).type;
  }
}

/**
 * Formats an explanation as English sentences: the member's state, its history, and what happens
 * next. `now` must be on the same clock as the explanation.
 */
export function explainInWords(explanation: Explanation, now: Instant): string[] {
  const { name, history, suspicion, localHealth } = explanation;
  const since = (at: Instant): string => seconds(now - at);
  const lines = [describeState(explanation, since)];
  for (const entry of history) {
    lines.push(
      `${since(entry.at)} ago ${describeChange(name, entry)}: ${reasonText(entry.reason)}.`,
    );
  }
  if (suspicion !== undefined) lines.push(describeSuspicion(name, suspicion, now, since));
  lines.push(...describeAbsence(explanation, since));
  if (localHealth > 0) {
    lines.push(`This node itself may be slow (local health ${localHealth}).`);
  }
  return lines;
}

function describeState(
  { name, member, history }: Explanation,
  since: (at: Instant) => string,
): string {
  if (member !== undefined) {
    const { state, address, incarnation, stateChangedAt } = member;
    return `${name} has been ${state} for ${since(stateChangedAt)} (${address}, incarnation ${incarnation}).`;
  }
  const last = history.at(-1);
  if (last === undefined) return `${name} is not known.`;
  return `${name} is no longer listed; its last state was ${last.state} (${last.address}, incarnation ${last.incarnation}).`;
}

function describeChange(name: string, { type, incarnation, reason }: HistoryEntry): string {
  switch (type) {
    case "join":
      return `${name} joined, incarnation ${incarnation}`;
    case "suspect":
      return `this node suspected ${name}`;
    case "alive":
      return `${name} was alive again, incarnation ${incarnation}`;
    case "update":
      return `${name} ${reason.type === "restarted" ? "restarted" : "changed its tags or address"}`;
    case "leave":
      return `${name} left`;
    case "fail":
      return `${name} was marked dead`;
    case "conflict":
      return `two nodes used the name ${name}`;
    default:
      return assertNever(type);
  }
}

function describeSuspicion(
  name: string,
  suspicion: RunningSuspicion,
  now: Instant,
  since: (at: Instant) => string,
): string {
  const { startedAt, confirmedBy, confirmationsNeeded, deadline, excusedMs } = suspicion;
  const count =
    confirmationsNeeded === 0
      ? ""
      : ` (${confirmedBy.length} of ${confirmationsNeeded} confirmations)`;
  const excused =
    excusedMs === 0 ? "" : `, ${seconds(excusedMs)} of it because this node was delayed`;
  const left = seconds(Math.max(0, deadline - now));
  return `Suspected by ${suspicion.by}${confirmed(confirmedBy)}${count} for ${since(startedAt)}; ${name} has ${left} left to refute${excused}.`;
}

function describeAbsence(
  { lost, forgottenUpTo }: Explanation,
  since: (at: Instant) => string,
): string[] {
  const lines: string[] = [];
  if (lost !== undefined) {
    const { address, tries, triedAt } = lost;
    const often = tries === 1 ? "once" : `${tries} times`;
    const last = triedAt === undefined ? "" : `: ${often} so far, last ${since(triedAt)} ago`;
    lines.push(`This node still tries to reach it at ${address}${last}.`);
  }
  if (forgottenUpTo !== undefined) {
    lines.push(`Gossip about it up to incarnation ${forgottenUpTo} is ignored.`);
  }
  return lines;
}

function describeProbe(reason: ProbeFailed): string {
  const { seq, intervalMs, relays, tcp, nacksReceived, excusedMs, localHealth } = reason;
  const through = relays.length === 0 ? "" : `, nor through ${relays.join(", ")}`;
  const nacks = nacksReceived === 0 ? "" : ` (${nacksReceived} of them got no answer either)`;
  const overTcp = tcp === "notTried" || tcp === "answered" ? "" : ", nor over TCP";
  const keys = tcp === "undecryptable" ? " (keys or labels differ)" : "";
  const excused =
    excusedMs === 0 ? "" : `, ${seconds(excusedMs)} of it because this node was delayed`;
  const health =
    localHealth === 0 ? "" : `; this node itself may be slow (local health ${localHealth})`;
  return `no answer to probe ${seq} within ${seconds(intervalMs)}${excused}${through}${nacks}${overTcp}${keys}${health}`;
}

function describeRefuting({
  claim,
  was,
  by: accuser,
}: Extract<Reason, { type: "refuting" }>): string {
  if (claim === "alive")
    return `this node corrected outdated gossip about itself at incarnation ${was}`;
  return accuser === undefined
    ? `this node refuted that it was ${claim} at incarnation ${was}`
    : `this node refuted ${accuser}, which reported it ${claim} at incarnation ${was}`;
}

function confirmed(names: readonly string[]): string {
  return names.length === 0 ? "" : `, confirmed by ${names.join(", ")}`;
}

/** Describes the source of a claim in a phrase that can end a sentence. */
function sourceClause(from: Informant): string {
  return from.via === "gossip" ? `from ${nameOf(from)}` : `through a ${source(from)}`;
}

function source(from: Informant): string {
  return from.via === "gossip"
    ? `gossip from ${nameOf(from)}`
    : `state exchange with ${nameOf(from)}`;
}

/** A dialed stream has a random source port, so only its host is shown. */
function nameOf({ via, name, address }: Informant): string {
  return name ?? (via === "gossip" ? address : addressHost(address));
}

function seconds(ms: number): string {
  return `${(ms / 1000).toFixed(1)} s`;
}
