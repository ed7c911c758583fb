/**
 * Claims that a member is suspect or dead, or has left: here it is decided when a member counts as dead.
 *
 *     a probe of this node fails             suspect
 *     another member suspects it             suspect; the first such claims shorten the suspicion
 *     a state exchange says suspect, dead    suspect
 *     the suspicion expires                  dead
 *     another member declares it dead        dead
 *     it says so itself, or an operator      left
 *     any of it about this node              is refuted, with a higher incarnation
 *
 * A claim counts unless its incarnation is older than the known one. Every accepted claim is
 * gossiped on. A member with a higher incarnation is alive again (`alive-claims.ts`).
 * `suspicion.ts` has the timeout of a suspect, and `transitions.ts` the changes of state.
 * @see SWIM §4.2; docs/protocols/swim.md, states
 * @module
 */
import { utf8Size } from "../../codec/index.ts";
import type { Incarnation, Instant } from "../../kernel/index.ts";
import type { MembershipConfig } from "../config.ts";
import type { Forgotten } from "../members/forgotten.ts";
import type { GoneMembers } from "../members/gone-members.ts";
import type { LocalMember } from "../members/local-member.ts";
import type { LostMembers } from "../members/lost-members.ts";
import type { Member } from "../members/member.ts";
import type { MemberTable } from "../members/member-table.ts";
import type { ProbeRound } from "../probing/prober.ts";
import type { Dead, Suspect } from "../wire.ts";
import type { Suspicion, Suspicions } from "./suspicion.ts";
import type { ClaimSource, Transitions, TransitionsEffects } from "./transitions.ts";

export interface DeathClaimsNeeds {
  readonly table: MemberTable;
  readonly suspicions: Suspicions;
  readonly local: LocalMember;
  readonly transitions: Transitions;
  readonly forgotten: Forgotten;
  readonly lost: LostMembers;
  readonly gone: GoneMembers;
}

export class DeathClaims {
  readonly #maxNameBytes: number;
  readonly #table: MemberTable;
  readonly #suspicions: Suspicions;
  readonly #local: LocalMember;
  readonly #transitions: Transitions;
  readonly #forgotten: Forgotten;
  readonly #lost: LostMembers;
  readonly #gone: GoneMembers;

  constructor(config: Pick<MembershipConfig, "maxNameBytes">, needs: DeathClaimsNeeds) {
    this.#maxNameBytes = config.maxNameBytes;
    this.#table = needs.table;
    this.#suspicions = needs.suspicions;
    this.#local = needs.local;
    this.#transitions = needs.transitions;
    this.#forgotten = needs.forgotten;
    this.#lost = needs.lost;
    this.#gone = needs.gone;
  }

  /** This node's probe of `target` has failed. */
  handleUnreachable(
    target: Member,
    round: ProbeRound,
    now: Instant,
    effects: TransitionsEffects,
  ): void {
    const claim = this.#local.suspicionOf(target.name, round.incarnation);
    if (this.#memberToSuspect(claim, now, effects) !== target) return;
    const { incarnation: _, ...facts } = round;
    const relays = round.relays.map((relay) => relay.name);
    const reason = { type: "probeFailed", ...facts, relays } as const;
    this.#transitions.suspect(target, claim, reason, now, effects);
  }

  /** Another member suspects it. */
  handleSuspect(
    claim: Suspect,
    source: ClaimSource,
    now: Instant,
    effects: TransitionsEffects,
  ): void {
    const { node, incarnation, from: by } = claim;
    const isUs = node === this.#local.member.name;
    if (isUs) return this.#refuteAccusation("suspect", incarnation, by, source, now, effects);
    const member = this.#memberToSuspect(claim, now, effects);
    if (member === undefined) return;
    const from = this.#transitions.informant(source);
    const reason = { type: "accused", by, from } as const;
    this.#transitions.suspect(member, claim, reason, now, effects);
  }

  /**
   * A state exchange reports that `claim.node` is suspect or dead. Both count as a suspicion by
   * this node, so that a living member gets time to refute.
   */
  handleStateRow(
    claim: Pick<Suspect, "node" | "incarnation">,
    state: "suspect" | "dead",
    source: ClaimSource,
    now: Instant,
    effects: TransitionsEffects,
  ): void {
    const { node, incarnation } = claim;
    const isUs = node === this.#local.member.name;
    if (isUs) return this.#refuteAccusation(state, incarnation, undefined, source, now, effects);
    const own = this.#local.suspicionOf(node, incarnation);
    const member = this.#memberToSuspect(own, now, effects);
    if (member === undefined) return;
    const from = this.#transitions.informant(source);
    const reason = { type: "toldByState", state, from } as const;
    this.#transitions.suspect(member, own, reason, now, effects);
  }

  /** The member has restarted with another cluster name. It still answers pings, which carry none, but it cannot refute. */
  handleOtherCluster(member: Member, now: Instant, effects: TransitionsEffects): void {
    const claim = this.#local.suspicionOf(member.name, member.incarnation);
    if (this.#memberToSuspect(claim, now, effects) !== member) return;
    this.#transitions.suspect(member, claim, { type: "otherCluster" }, now, effects);
  }

  /** The member has not refuted in time: it is dead. */
  handleExpired(
    member: Member,
    suspicion: Suspicion,
    now: Instant,
    effects: TransitionsEffects,
  ): void {
    const { startedAt, by, confirmedBy, confirmationsNeeded, timeoutMs, excusedMs } = suspicion;
    const facts = { startedAt, by, confirmedBy, confirmationsNeeded, timeoutMs, excusedMs };
    const { incarnation, name: node } = member;
    const claim = { type: "dead", incarnation, node, from: this.#local.member.name } as const;
    const reason = { type: "suspicionExpired", ...facts } as const;
    this.#transitions.fail(member, claim, reason, now, effects);
  }

  /** Another member has declared it dead, or it says itself that it leaves. */
  handleDead(claim: Dead, source: ClaimSource, now: Instant, effects: TransitionsEffects): void {
    const { node, incarnation, from: by } = claim;
    const isUs = node === this.#local.member.name;
    if (isUs) return this.#refuteAccusation("dead", incarnation, by, source, now, effects);
    const member = this.#table.get(node);
    if (member === undefined) return this.#handleUnknownLeave(claim, source, now, effects);
    if (incarnation < member.incarnation || member.state === "left") return;
    // A dead member that is now reported to have left, by itself or by an operator, counts as left,
    // and the node no longer tries to reach it.
    if (member.state === "dead" && node !== by) return;
    const transitions = this.#transitions;
    const from = transitions.informant(source);
    if (node === by) {
      return transitions.depart(member, claim, { type: "left", from }, now, effects);
    }
    const reason = { type: "declaredDead", by, from } as const;
    transitions.fail(member, claim, reason, now, effects);
  }

  /**
   * The member that this claim makes suspect. For one that is already suspect, the claim is a
   * confirmation.
   */
  #memberToSuspect(claim: Suspect, now: Instant, effects: TransitionsEffects): Member | undefined {
    const member = this.#table.get(claim.node);
    if (member === undefined || claim.incarnation < member.incarnation) return undefined;
    if (this.#suspicions.has(member)) {
      if (this.#suspicions.confirm(member, claim.from, now)) effects.spread(claim);
      return undefined;
    }
    return member.state === "alive" ? member : undefined;
  }

  /** A claim that this node is suspect or dead. While it leaves, it does not refute. */
  #refuteAccusation(
    claim: "suspect" | "dead",
    was: Incarnation,
    by: string | undefined,
    source: ClaimSource,
    now: Instant,
    effects: TransitionsEffects,
  ): void {
    if (this.#local.isLeaving || was < this.#local.member.incarnation) return;
    this.#transitions.refute(claim, was, by, source, now, effects);
  }

  /**
   * A node that is not in the table has left. This node stops trying to reach it, and keeps a
   * tombstone, so that a late claim of its join does not add it.
   */
  #handleUnknownLeave(
    claim: Dead,
    source: ClaimSource,
    now: Instant,
    effects: TransitionsEffects,
  ): void {
    const { node, from, incarnation } = claim;
    if (node !== from || utf8Size(node) > this.#maxNameBytes) return;
    const lost = this.#lost.get(node);
    const last = lost === undefined ? this.#forgotten.incarnationOf(node, now) : undefined;
    if (incarnation < (lost?.incarnation ?? 0) || incarnation <= (last ?? -1)) return;
    this.#lost.remove(node);
    const reason = { type: "left", from: this.#transitions.informant(source) } as const;
    this.#gone.depart(node, incarnation, reason, now);
    if (this.#forgotten.remember(node, incarnation, now)) effects.drop("forgottenGivenUp");
    if (lost !== undefined) effects.spread(claim);
  }
}
