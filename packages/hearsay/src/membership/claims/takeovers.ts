/**
 * Takeovers: a name is claimed from another address, under a newer incarnation.
 *
 *     claim ──▶ ping the old address, by name, up to three times ──ack──▶ two nodes have one name: a conflict
 *                                                                └─silence─▶ the member has moved
 *
 * A process that returns at another address is an ordinary restart. Waiting until its old entry is
 * dead and forgotten would keep it out for minutes. But a second process with the same name must
 * not replace the first. A ping to the old address distinguishes the two cases.
 *
 * For this node's own name, the claimed address is pinged. If its clock was set back while it was
 * down, others report its old address with a higher incarnation.
 * @see docs/protocols/healing.md, moves and conflicts
 * @module
 */
import { Deadlines, later, Throttle } from "../../kernel/index.ts";
import type { Address, Instant, ProbeSeq } from "../../kernel/index.ts";
import type { MembershipConfig } from "../config.ts";
import type { Alive } from "../wire.ts";
import type { ClaimSource } from "./transitions.ts";

export type TakeoversConfig = Pick<MembershipConfig, "probeTimeoutMs" | "probeIntervalMs">;

/**
 * Pings to the old address. More make a wrong move rarer, but each delays a restart by a probe
 * timeout.
 */
const PINGS = 3;
/**
 * Members with a claimed new address that are checked at the same time. Others wait for the next
 * claim (`takeoverWaits`). It limits the pings that forged claims can cause.
 */
const MAX_TAKEOVERS = 64;
/**
 * Probe intervals between two verifications of one claim. Gossip repeats a claim for a few
 * intervals.
 */
const QUIET_INTERVALS = 5;

export interface Takeover {
  readonly claim: Alive;
  /** The address in the claim. */
  readonly claimed: Address;
  /** The address that is pinged. */
  readonly asked: Address;
  readonly source: ClaimSource;
}

interface Verification extends Takeover {
  readonly seq: ProbeSeq;
  pingsLeft: number;
}

export interface SavedTakeovers {
  readonly verifications: readonly Verification[];
  readonly deadlines: readonly (readonly [seq: ProbeSeq, at: Instant])[];
  readonly begun: ReadonlyMap<string, Instant>;
}

export interface TakeoversEffects {
  /** A ping to the node at the address, which answers only if it has that name. */
  pingAt(address: Address, name: string, seq: ProbeSeq): void;
  /** The result: whether a node with this name has answered. */
  verified(takeover: Takeover, answered: boolean): void;
  drop(reason: string): void;
}

export class Takeovers {
  readonly #config: TakeoversConfig;
  readonly #nextSeq: () => ProbeSeq;
  readonly #bySeq = new Map<ProbeSeq, Verification>();
  readonly #seqByName = new Map<string, ProbeSeq>();
  readonly #deadlines = new Deadlines<ProbeSeq>();
  readonly #begun: Throttle;

  constructor(config: TakeoversConfig, sequence: { nextSeq(): ProbeSeq }) {
    this.#config = config;
    this.#nextSeq = () => sequence.nextSeq();
    this.#begun = new Throttle(QUIET_INTERVALS * config.probeIntervalMs, MAX_TAKEOVERS);
  }

  /** When `handleTimeout` must next be called. */
  get deadline(): Instant {
    return this.#deadlines.next;
  }

  /**
   * Starts a verification, unless one for this claim is running or was recent. `verified` follows.
   */
  verify(takeover: Takeover, now: Instant, effects: Omit<TakeoversEffects, "verified">): void {
    const { claim, claimed } = takeover;
    if (this.#seqByName.has(claim.node)) return;
    const isNew = this.#begun.passes(`${claim.node} ${claimed}`, now);
    if (!isNew) return effects.drop("takeoverWaits");
    const verification = { ...takeover, seq: this.#nextSeq(), pingsLeft: PINGS };
    this.#bySeq.set(verification.seq, verification);
    this.#seqByName.set(claim.node, verification.seq);
    this.#ping(verification, now, effects);
  }

  /** Returns whether the ack answers a ping of this part. */
  handleAck(seq: ProbeSeq, effects: TakeoversEffects): boolean {
    const verification = this.#bySeq.get(seq);
    if (verification === undefined) return false;
    this.#end(verification);
    effects.verified(verification, true);
    return true;
  }

  handleTimeout(now: Instant, effects: TakeoversEffects): void {
    for (;;) {
      const seq = this.#deadlines.takeDue(now);
      if (seq === undefined) return;
      const verification = this.#bySeq.get(seq) as Verification;
      if (verification.pingsLeft > 0) this.#ping(verification, now, effects);
      else {
        this.#end(verification);
        effects.verified(verification, false);
      }
    }
  }

  /** This node was `lateMs` late, so the answers may still wait in its socket. */
  extendDeadlines(lateMs: number, now: Instant): void {
    const { probeTimeoutMs } = this.#config;
    for (const seq of this.#bySeq.keys()) {
      const due = this.#deadlines.get(seq);
      const moved = later(due, lateMs);
      const least = later(now, probeTimeoutMs);
      this.#deadlines.set(seq, moved < least ? least : moved);
    }
  }

  save(): SavedTakeovers {
    return {
      verifications: [...this.#bySeq.values()].map(copyOf),
      deadlines: this.#deadlines.entries(),
      begun: this.#begun.save(),
    };
  }

  restore({ verifications, deadlines, begun }: SavedTakeovers): void {
    for (const verification of verifications) {
      this.#bySeq.set(verification.seq, { ...verification });
      this.#seqByName.set(verification.claim.node, verification.seq);
    }
    for (const [seq, at] of deadlines) this.#deadlines.set(seq, at);
    this.#begun.restore(begun);
  }

  #ping(verification: Verification, now: Instant, effects: Pick<TakeoversEffects, "pingAt">): void {
    verification.pingsLeft--;
    this.#deadlines.set(verification.seq, later(now, this.#config.probeTimeoutMs));
    effects.pingAt(verification.asked, verification.claim.node, verification.seq);
  }

  #end({ seq, claim }: Verification): void {
    this.#bySeq.delete(seq);
    this.#seqByName.delete(claim.node);
    this.#deadlines.delete(seq);
  }
}

function copyOf(verification: Verification): Verification {
  return { ...verification };
}
