/**
 * Verifies a _takeover_: a claim that a known member has a new address and a higher incarnation.
 *
 *     claim ──▶ ping the old address by name, ──ack──────▶ a conflict: two nodes have one name
 *               up to three times             └─no ack───▶ the member has moved
 *
 * A process that returns at another address is an ordinary restart. Waiting until its old entry is
 * dead and forgotten would keep it out of the cluster for minutes. But a second process with the
 * same name must not replace a process that is still running. A ping to the old address
 * distinguishes the two cases.
 *
 * The first ping is also sent over TCP. If the old address refuses the connection, each remaining
 * ping waits for one round trip instead of a probe timeout, so a restart on a new port takes
 * milliseconds.
 *
 * For this node's own name, the claimed address is pinged. If this node's clock was set back while
 * it was down, other members report its old address with a higher incarnation.
 * @see docs/protocols/healing.md, moves and conflicts
 * @module
 */
import { Deadlines, later, LazyMap, Throttle } from "../../../core/kernel/index.ts";
import type { Address, Instant, ProbeSeq } from "../../../core/kernel/index.ts";
import type { MembershipConfig } from "../config.ts";
import type { Pinger } from "../probing/pinger.ts";
import type { ClaimSource } from "../reasons.ts";
import type { Alive } from "../wire.ts";

export type TakeoversConfig = Pick<MembershipConfig, "probeTimeoutMs" | "probeIntervalMs">;

/**
 * The number of pings to the old address. More pings make a wrongly accepted move rarer, but each
 * ping delays a restart by a probe timeout.
 */
const PINGS = 3;
/** The shortest wait for an ack from an address that refuses connections. */
const MIN_WAIT_MS = 5;
/**
 * The number of members whose claimed new address is verified at the same time. Further members
 * wait for their next claim (`takeoverWaits`). The limit bounds the pings that forged claims can
 * cause.
 */
const MAX_TAKEOVERS = 64;
/**
 * The number of probe intervals between two verifications of the same claim, because gossip repeats
 * a claim for a few intervals.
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
  readonly startedAt: Instant;
  pingsLeft: number;
  /** How long each ping waits for its ack. */
  waitMs: number;
}

type TakeoversPinger = Pick<Pinger, "numbers" | "pingAt" | "pingByStream" | "endTcpPing">;

export class Takeovers {
  readonly #config: TakeoversConfig;
  readonly #pinger: TakeoversPinger;
  private readonly bySeq = new LazyMap<ProbeSeq, Verification>();
  private readonly seqByName = new LazyMap<string, ProbeSeq>();
  private readonly deadlines = new Deadlines<ProbeSeq>();
  private readonly begun: Throttle;

  constructor(config: TakeoversConfig, pinger: TakeoversPinger) {
    this.#config = config;
    this.#pinger = pinger;
    this.begun = new Throttle(QUIET_INTERVALS * config.probeIntervalMs, MAX_TAKEOVERS);
  }

  /** The time at which `takeUnanswered` must next be called. */
  get deadline(): Instant {
    return this.deadlines.next;
  }

  /**
   * Starts a verification, unless this name is already being verified. Returns false if the claim
   * has to wait, because it was verified recently or because too many claims were verified
   * recently.
   */
  verify(takeover: Takeover, now: Instant): boolean {
    const { claim, claimed, asked } = takeover;
    if (this.seqByName.has(claim.node)) return true;
    if (!this.begun.passes(`${claim.node} ${claimed}`, now)) return false;
    const seq = this.#pinger.numbers.next("takeovers");
    const waitMs = this.#config.probeTimeoutMs;
    const verification = { ...takeover, seq, startedAt: now, pingsLeft: PINGS, waitMs };
    this.bySeq.set(seq, verification);
    this.seqByName.set(claim.node, seq);
    this.#ping(verification, now);
    // Skip the TCP ping for this node's own name, because stale gossip about it delays nothing.
    if (asked !== claimed) this.#pinger.pingByStream(asked, claim.node, seq);
    return true;
  }

  /** The claim about this name that is being verified, if any. */
  claimOf(name: string): Alive | undefined {
    const seq = this.seqByName.get(name);
    return seq === undefined ? undefined : this.bySeq.get(seq)?.claim;
  }

  /**
   * Called when the pinged address has refused a connection. The refusal took one round trip, which
   * becomes the timeout of the remaining pings.
   */
  handleRefused(seq: ProbeSeq, now: Instant): void {
    const verification = this.bySeq.get(seq);
    if (verification === undefined) return;
    const waitMs = Math.max(MIN_WAIT_MS, now - verification.startedAt);
    if (waitMs >= verification.waitMs) return;
    verification.waitMs = waitMs;
    this.deadlines.set(seq, now);
  }

  /** Ends and returns the verification that this ack answers, if any. */
  takeAnswered(seq: ProbeSeq): Takeover | undefined {
    const verification = this.bySeq.get(seq);
    return verification && this.#end(verification);
  }

  /**
   * Repeats the pings that are due. Ends and returns the first verification that has used all its
   * pings.
   */
  takeUnanswered(now: Instant): Takeover | undefined {
    for (;;) {
      const seq = this.deadlines.takeDue(now);
      if (seq === undefined) return undefined;
      const verification = this.bySeq.get(seq) as Verification;
      if (verification.pingsLeft === 0) return this.#end(verification);
      this.#ping(verification, now);
    }
  }

  /**
   * Extends the deadlines after this node was delayed by `lateMs`, because the acks may still be
   * waiting in its socket.
   */
  extendDeadlines(lateMs: number, now: Instant): void {
    const { probeTimeoutMs } = this.#config;
    for (const seq of this.bySeq.keys()) {
      const due = this.deadlines.get(seq);
      const moved = later(due, lateMs);
      const min = later(now, probeTimeoutMs);
      this.deadlines.set(seq, moved < min ? min : moved);
    }
  }

  #ping(verification: Verification, now: Instant): void {
    verification.pingsLeft--;
    this.deadlines.set(verification.seq, later(now, verification.waitMs));
    this.#pinger.pingAt(verification.asked, verification.claim.node, verification.seq);
  }

  #end(verification: Verification): Takeover {
    this.bySeq.delete(verification.seq);
    this.seqByName.delete(verification.claim.node);
    this.deadlines.delete(verification.seq);
    this.#pinger.numbers.release(verification.seq);
    this.#pinger.endTcpPing(verification.seq);
    return verification;
  }
}
