/**
 * Spreads the verdict that a member has crashed, and its refutation, without waiting for gossip.
 *
 *     verdict ──▶ forwarded at once; the member is suspect ──last calls──▶ dead
 *                                                          └─refuted────▶ forwarded at once
 *
 * A verdict is no evidence of an exit. It ends in an ordinary dead claim, which the member can
 * refute, and which ends no lease. Evidence often precedes a verdict and then replaces it, so it
 * spreads in the same way.
 * @see docs/protocols/crashes.md#verdicts
 * @module
 */
import { LazySet } from "../../../core/kernel/index.ts";
import { exitClaim } from "../claims/claims.ts";
import type { Claims } from "../claims/claims.ts";
import { isGone } from "../members/member.ts";
import type { Member } from "../members/member.ts";
import type { Dead } from "../wire.ts";
import type { Closings } from "./closings.ts";
import type { CrashContext } from "./context.ts";
import type { CrashVerdict } from "./wire.ts";

export class Verdicts {
  readonly #context: CrashContext;
  readonly #claims: Pick<Claims, "handleCrash">;
  readonly #closings: Closings;
  /** The members whose last calls a verdict has started. */
  private readonly convicted = new LazySet<Member>();

  constructor(context: CrashContext, claims: Pick<Claims, "handleCrash">, closings: Closings) {
    this.#closings = closings;
    this.#context = context;
    this.#claims = claims;
  }

  handleVerdict(verdict: CrashVerdict): void {
    const context = this.#context;
    const { node, incarnation, witnesses, rttMs } = verdict;
    const [by = ""] = witnesses;
    // A dead claim by its subject would be a leave, and a dead claim by nobody would be evidence.
    if (by === "" || by === node) return context.call.effects.drop("malformed");
    const member = context.table.get(node);
    if (member === undefined || member === context.self || this.convicted.has(member)) return;
    if (isGone(member) || incarnation < member.incarnation) return;
    this.#closings.begin(member, verdict.process, rttMs);
    const reason = { type: "crashed", by, witnesses } as const;
    this.#claims.handleCrash(member, incarnation, reason, context.patienceMs(rttMs));
    this.convicted.add(member);
    context.flood(verdict, member);
  }

  /**
   * Spreads a change of a member that is as urgent as a verdict: a refutation, a restart or an
   * exit. `isWatched` says whether this node watches the member.
   */
  handleMember(member: Member, isRestart: boolean, isWatched: boolean): void {
    const context = this.#context;
    const { name: node, incarnation, reason, state } = member;
    const wasConvicted = this.convicted.delete(member);
    if (state === "alive" && (wasConvicted || isRestart)) context.flood(member.aliveClaim, member);
    if (state !== "dead") return;
    if (reason.type === "exited") {
      const claim = exitClaim(node, incarnation);
      context.flood(claim, member);
      if (isWatched) this.#tellOthers(claim);
    } else if (reason.type === "crashed" && reason.by === context.self.name) {
      this.#tellOthers({ type: "dead", incarnation, node, from: reason.by });
    }
  }

  /** The watcher sends the dead claim directly to the members that take no part in a flood. */
  #tellOthers(claim: Dead): void {
    const context = this.#context;
    for (const member of context.table.all()) {
      if (member.state !== "alive" || member === context.self || context.isReader(member)) continue;
      context.call.effects.send(member.peer, claim);
    }
  }
}
