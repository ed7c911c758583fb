/**
 * Suspicion timers: each timer gives a suspected member time to refute the suspicion before it is
 * declared dead.
 *
 *     start ──▶ running ──last calls──▶ called ──timeout──▶ expired (the member is declared dead)
 *                │  ▲└──────────────────────┴──cancel: refuted, or declared dead by another node
 *                └──┘ confirm: another node suspects the member too, and the timeout shrinks
 *
 *     0 confirmations   ├───────────────── longest ─────────────────┤
 *     1                 ├────── … ──────┤
 *     all needed        ├── min ──┤
 *
 * A single accuser may be slow itself, so the timeout starts long. Independent confirmations
 * shorten it.
 *
 * Just before the timeout, the suspicion is sent directly to the suspect several times ("last
 * calls"), because the gossip or the refutation may have been lost. When hundreds of members are
 * suspected at once, as in a partition, each suspect gets fewer last calls, and its suspicion does
 * not expire until the final call has been sent.
 *
 * If a suspicion lacks confirmations, it has usually been refuted, and the refutation has not
 * reached this node. The suspicion is therefore also resent to the suspect each time the minimum
 * timeout elapses (an "early call").
 *
 * Another member's dead claim starts the last calls immediately, so the suspicion then expires
 * within a probe interval.
 *
 * A verdict of witnesses (crashes/verdicts.ts) starts the last calls too, and allows them only a
 * few round trips.
 *
 * When all members suspect the same member, their last calls would flood it. In a large cluster,
 * only a sample of _callers_ therefore sends them. Any other node lets the suspicion expire only
 * after another member has declared the suspect dead, and otherwise makes its own calls later.
 *
 * A suspicion does not expire while bytes from the suspect arrive on a link, because a saturated
 * line delays or drops acks and refutations. The bytes neither prevent nor restart a suspicion:
 * they may have been queued before a crash, and must not delay its detection.
 * @see SWIM §4.2; Lifeguard §III.B; docs/protocols/lifeguard.md, suspicion
 * @module
 */
import { Deadlines, earlier, later, LazyMap, NEVER } from "../../../core/kernel/index.ts";
import type { Instant } from "../../../core/kernel/index.ts";
import type { MembershipConfig } from "../config.ts";
import { shrunkTimeout, suspicionTimeout } from "../formulas.ts";
import type { Member } from "../members/member.ts";
import type { Reason } from "../reasons.ts";

/** Another member's claim that the suspect is dead. */
export type Verdict = Extract<Reason, { readonly type: "declaredDead" | "crashed" }>;

export type SuspicionConfig = Pick<
  MembershipConfig,
  | "suspicion"
  | "confirmations"
  | "lastCall"
  | "suspicionMult"
  | "suspicionMaxTimeoutMult"
  | "probeIntervalMs"
>;

export interface Suspicion {
  readonly startedAt: Instant;
  /** The current timeout. It shrinks with each confirmation. */
  readonly timeoutMs: number;
  /** The timeout with all confirmations. */
  readonly minTimeoutMs: number;
  /** The timeout without confirmations. */
  readonly maxTimeoutMs: number;
  /** The name of the first accuser. */
  readonly by: string;
  /** The names of further accusers in the order of their reports, up to `confirmationsNeeded`. */
  readonly confirmedBy: readonly string[];
  /** The number of confirmations that shrink the timeout to its minimum. */
  readonly confirmationsNeeded: number;
  /** The time that was added to the timeout because this node was itself delayed. */
  readonly excusedMs: number;
  /** The end of the last calls that another member's dead claim has started, or `NEVER`. */
  readonly verifiedAt: Instant;
}

interface RunningSuspicion extends Suspicion {
  timeoutMs: number;
  confirmationsNeeded: number;
  excusedMs: number;
  readonly confirmedBy: string[];
  /** The suspicion does not expire before this time. */
  heldUntil: Instant;
  callsLeft: number;
  callsSent: number;
  earlyCallAt: Instant;
  verdict: Verdict | undefined;
  verifiedAt: Instant;
  /** How long the suspect's link must have been silent before the suspicion expires. */
  silenceMs: number;
  /** Whether this node sends its last calls even if all members send theirs. */
  isCaller: boolean;
  /** Whether this node has left a last call to the callers. */
  hasSkippedCalls: boolean;
}

export interface SuspicionEffects {
  /** Resends the suspicion to the suspect, as an early call or a last call. */
  lastCall(member: Member): void;
  expired(member: Member, suspicion: Suspicion, verdict: Verdict | undefined): void;
  /** The time at which bytes last proved that the suspect is running, or `-Infinity`. */
  receivedAt(member: Member): number;
  /** Counts a skipped last call. */
  drop(reason: string): void;
}

export class Suspicions {
  readonly #config: SuspicionConfig;
  private readonly running = new LazyMap<Member, RunningSuspicion>();
  private readonly deadlines = new Deadlines<Member>();
  /** The start of the current probe interval, and the number of calls sent in it. */
  private callsSince: Instant = -Infinity as Instant;
  private callsMade = 0;
  /** The time up to which `#callTogether` has made the last calls. */
  private calledUntil: Instant = -Infinity as Instant;

  constructor(config: SuspicionConfig) {
    this.#config = config;
  }

  /** The time at which `handleTimeout` must next be called. */
  get deadline(): Instant {
    return this.deadlines.next;
  }

  has(member: Member): boolean {
    return this.running.has(member);
  }

  /** The number of running suspicions. */
  get size(): number {
    return this.running.size;
  }

  /** The running suspicion against `member`, if there is one. */
  of(member: Member): Suspicion | undefined {
    return this.running.get(member);
  }

  /** Begins to suspect `member`. `liveCount` includes the suspect and this node. */
  start(member: Member, by: string, liveCount: number, now: Instant, isCaller = true): void {
    const { suspicion, suspicionMult, suspicionMaxTimeoutMult, probeIntervalMs } = this.#config;
    const confirmationsNeeded = this.#confirmationsNeeded(liveCount);
    // With `suspicion: false` (SWIM without §4.2), an unresponsive member gets no time to refute.
    const minMs = suspicion ? suspicionTimeout(suspicionMult, liveCount, probeIntervalMs) : 0;
    const maxMs = confirmationsNeeded > 0 ? minMs * suspicionMaxTimeoutMult : minMs;
    this.running.set(member, {
      startedAt: now,
      timeoutMs: maxMs,
      minTimeoutMs: minMs,
      maxTimeoutMs: maxMs,
      by,
      confirmedBy: [],
      confirmationsNeeded,
      excusedMs: 0,
      heldUntil: now,
      callsLeft: suspicion ? this.#initialCalls : 0,
      callsSent: 0,
      earlyCallAt: this.#config.lastCall ? later(now, minMs) : NEVER,
      verdict: undefined,
      verifiedAt: NEVER,
      silenceMs: minMs,
      isCaller,
      hasSkippedCalls: false,
    });
    this.#schedule(member, now);
  }

  /**
   * Records that `by` also suspects the member. Returns whether the confirmation is new and needed,
   * in which case this node gossips it.
   */
  confirm(member: Member, by: string, now: Instant): boolean {
    const suspicion = this.running.get(member);
    if (suspicion === undefined || !isConfirmation(suspicion, by)) return false;
    suspicion.confirmedBy.push(by);
    this.#shrink(member, suspicion, now);
    return true;
  }

  /** Whether `member` is silent, and has already ignored more than half of its last calls. */
  hasIgnoredCalls(member: Member, receivedAt: number, now: Instant): boolean {
    const suspicion = this.running.get(member);
    if (suspicion === undefined || now < this.#silentAt(suspicion, receivedAt)) return false;
    return suspicion.callsSent > LAST_CALLS / 2;
  }

  /**
   * Ends the suspicion of `member` as soon as the last calls have remained unanswered. A suspicion
   * that is not new gets only half of the calls, because after a crash, the few nodes that have
   * missed a confirmation would otherwise be a whole probe interval behind the others.
   */
  verify(member: Member, verdict: Verdict, now: Instant): void {
    const suspicion = this.running.get(member);
    if (suspicion === undefined || suspicion.verdict !== undefined) return;
    suspicion.verdict = verdict;
    const { probeIntervalMs } = this.#config;
    // A claim that comes long before the timeout is not the result of the callers' last calls.
    suspicion.isCaller ||= endOf(suspicion) - now > CALLERS_LEAD * probeIntervalMs;
    const earliest = later(suspicion.startedAt, probeIntervalMs);
    suspicion.verifiedAt = laterOf(earliest, later(now, (LAST_CALLS / 2) * this.#callMs));
    this.#schedule(member, now);
  }

  /** Ends the suspicion of `member` after `callsMs`, because witnesses agree that it has crashed. */
  hasten(member: Member, verdict: Verdict, callsMs: number, now: Instant): void {
    const suspicion = this.running.get(member) as RunningSuspicion;
    suspicion.verdict = verdict;
    suspicion.verifiedAt = earlier(suspicion.verifiedAt, later(now, callsMs));
    suspicion.heldUntil = earlier(suspicion.heldUntil, suspicion.verifiedAt);
    suspicion.silenceMs = callsMs;
    this.#schedule(member, now);
  }

  /**
   * Called when a member is gone and `liveCount` members remain. If too few members remain to
   * confirm a suspicion, all suspicions get their minimum timeout.
   */
  handleFewer(liveCount: number, now: Instant): void {
    if (this.running.size === 0 || this.#confirmationsNeeded(liveCount) > 0) return;
    for (const [member, suspicion] of this.running) {
      if (suspicion.confirmationsNeeded === 0) continue;
      suspicion.confirmationsNeeded = 0;
      this.#shrink(member, suspicion, now);
    }
  }

  cancel(member: Member): void {
    this.running.delete(member);
    this.deadlines.delete(member);
  }

  /**
   * Extends every suspicion by `lateMs`, the time for which this node was delayed. The socket may
   * have dropped a refutation during the delay, so each suspicion also lasts at least `lateMs` from
   * now, capped at its minimum timeout. With a fixed minimum instead, suspicions would never expire
   * on a node that stalls briefly every few seconds.
   */
  extendDeadlines(lateMs: number, now: Instant): void {
    for (const [member, suspicion] of this.running) {
      suspicion.excusedMs += lateMs;
      suspicion.verifiedAt = later(suspicion.verifiedAt, lateMs);
      const heldUntil = later(now, Math.min(lateMs, suspicion.minTimeoutMs));
      suspicion.heldUntil = laterOf(suspicion.heldUntil, heldUntil);
      suspicion.callsLeft = this.#initialCalls;
      suspicion.callsSent = 0;
      this.#schedule(member, now);
    }
  }

  handleTimeout(now: Instant, effects: SuspicionEffects): void {
    if (this.running.size > FEW_SUSPECTS && now >= this.deadline) this.#callTogether(now, effects);
    for (;;) {
      const member = this.deadlines.takeDue(now);
      if (member === undefined) return;
      const suspicion = this.running.get(member) as RunningSuspicion;
      if (now < this.#nextStepAt(suspicion)) {
        suspicion.earlyCallAt = later(now, suspicion.minTimeoutMs);
        this.#schedule(member, now);
        if (this.#countCall(MAX_EARLY_CALLS, now)) effects.lastCall(member);
      } else if (suspicion.callsLeft > 0) {
        this.#call(member, suspicion, now, effects);
      } else if (suspicion.hasSkippedCalls && suspicion.verdict === undefined) {
        this.#becomeCaller(member, suspicion, now);
      } else {
        this.#expireIfSilent(member, suspicion, now, effects);
      }
    }
  }

  /**
   * Makes the last calls that are due within the pause between two calls, so that many suspects
   * share one wake-up. A call can thus be early, but no suspicion expires later.
   */
  #callTogether(now: Instant, effects: SuspicionEffects): void {
    // Otherwise, each expiry would reschedule all expiries that follow it closely.
    if (now < this.calledUntil) return;
    const until = (this.calledUntil = later(now, this.#callMs - 1));
    const soon: Member[] = [];
    for (let member; (member = this.deadlines.takeDue(until)) !== undefined;) soon.push(member);
    for (const member of soon) {
      const suspicion = this.running.get(member) as RunningSuspicion;
      const isCall = suspicion.callsLeft > 0 && this.#nextStepAt(suspicion) <= until;
      if (isCall) this.#call(member, suspicion, now, effects);
      else this.#schedule(member, now);
    }
  }

  #call(
    member: Member,
    suspicion: RunningSuspicion,
    now: Instant,
    effects: SuspicionEffects,
  ): void {
    const callsThatFit = Math.max(Math.ceil((endOf(suspicion) - now) / this.#callMs) - 1, 0);
    suspicion.callsLeft = Math.min(suspicion.callsLeft - 1, callsThatFit);
    const isSkipped = !suspicion.isCaller && this.#isSharedByAll(suspicion);
    const mayCall = isSkipped || this.#mayCall(suspicion, now);
    if (!mayCall && suspicion.callsLeft === 0) {
      suspicion.callsLeft = 1;
      suspicion.heldUntil = later(this.callsSince, this.#config.probeIntervalMs + 2 * this.#callMs);
    }
    if (mayCall) suspicion.callsSent++;
    this.#schedule(member, now);
    if (isSkipped) suspicion.hasSkippedCalls = true;
    else if (mayCall) effects.lastCall(member);
    else effects.drop("tooManyLastCalls");
  }

  /**
   * Whether the other members are making last calls too, and gossip is quick enough to bring their
   * result.
   */
  #isSharedByAll({ verdict, confirmedBy, confirmationsNeeded }: RunningSuspicion): boolean {
    if (verdict?.type === "crashed") return true;
    const isConfirmed = confirmationsNeeded > 0 && confirmedBy.length >= confirmationsNeeded;
    return isConfirmed && this.running.size <= FEW_SUSPECTS;
  }

  /** Waits for the callers' dead claim, which ends the suspicion at once, and then calls itself. */
  #becomeCaller(member: Member, suspicion: RunningSuspicion, now: Instant): void {
    suspicion.isCaller = true;
    suspicion.hasSkippedCalls = false;
    suspicion.callsLeft = suspicion.callsSent = LAST_CALLS;
    suspicion.earlyCallAt = NEVER;
    suspicion.heldUntil = later(now, (CALLERS_LEAD + 1) * this.#config.probeIntervalMs);
    this.#schedule(member, now);
  }

  #expireIfSilent(
    member: Member,
    suspicion: RunningSuspicion,
    now: Instant,
    effects: SuspicionEffects,
  ): void {
    const silentAt = this.#silentAt(suspicion, effects.receivedAt(member));
    if (now >= silentAt) {
      this.running.delete(member);
      return effects.expired(member, suspicion, suspicion.verdict);
    }
    suspicion.heldUntil = silentAt;
    suspicion.callsLeft = this.#initialCalls;
    suspicion.callsSent = 0;
    this.#schedule(member, now);
  }

  /**
   * The time from which a suspect counts as silent: usually the minimum timeout after its last bytes. That
   * delays the detection of a crash only if bytes arrive more than a probe interval after the
   * crash. The papers' variants, which have no last calls, ignore links.
   */
  #silentAt({ silenceMs }: RunningSuspicion, receivedAt: number): Instant {
    return (this.#config.lastCall ? receivedAt + silenceMs : -Infinity) as Instant;
  }

  /**
   * Applies the rate limit for last calls, and counts a call that is allowed. If there are many
   * suspects, each suspect gets an evenly spaced subset of its calls, which includes the final
   * call.
   */
  #mayCall({ callsLeft }: RunningSuspicion, now: Instant): boolean {
    const each = Math.max(1, Math.floor(MAX_LAST_CALLS / this.running.size));
    if (each < LAST_CALLS && (callsLeft * each) % LAST_CALLS >= each) return false;
    return this.#countCall(MAX_LAST_CALLS, now);
  }

  /**
   * Counts a call and returns true, unless `limit` early or last calls were already sent in the
   * current probe interval.
   */
  #countCall(limit: number, now: Instant): boolean {
    if (now - this.callsSince >= this.#config.probeIntervalMs) {
      this.callsSince = now;
      this.callsMade = 0;
    }
    if (this.callsMade >= limit) return false;
    this.callsMade++;
    return true;
  }

  /**
   * Shortens the timeout according to the number of confirmations, but leaves time for the
   * remaining last calls.
   */
  #shrink(member: Member, suspicion: RunningSuspicion, now: Instant): void {
    const { confirmedBy, confirmationsNeeded, minTimeoutMs, maxTimeoutMs } = suspicion;
    const calledUntil = later(now, suspicion.callsLeft * this.#callMs);
    suspicion.heldUntil = laterOf(suspicion.heldUntil, earlier(calledUntil, endOf(suspicion)));
    const confirmations = confirmedBy.length;
    suspicion.timeoutMs = shrunkTimeout(
      confirmations,
      confirmationsNeeded,
      minTimeoutMs,
      maxTimeoutMs,
    );
    this.#schedule(member, now);
  }

  /**
   * Sets the deadline of the next call, or of the expiry. The deadline is never in the past,
   * because this node would then appear to be delayed.
   */
  #schedule(member: Member, now: Instant): void {
    const suspicion = this.running.get(member) as RunningSuspicion;
    const stepAt = this.#nextStepAt(suspicion);
    const earlyAt = suspicion.callsLeft === LAST_CALLS ? suspicion.earlyCallAt : NEVER;
    this.deadlines.set(member, laterOf(now, earlier(earlyAt, stepAt)));
  }

  /** The time of the next last call, or of the expiry. */
  #nextStepAt(suspicion: RunningSuspicion): Instant {
    return later(endOf(suspicion), -suspicion.callsLeft * this.#callMs);
  }

  get #initialCalls(): number {
    return this.#config.lastCall ? LAST_CALLS : 0;
  }

  /** The time between two last calls, and between the final call and the expiry. */
  get #callMs(): number {
    return this.#config.probeIntervalMs / LAST_CALLS;
  }

  /**
   * As in memberlist, a suspicion needs `suspicionMult - 2` confirmations, or none if the cluster
   * has too few other members.
   */
  #confirmationsNeeded(liveCount: number): number {
    const { confirmations, suspicionMult } = this.#config;
    const needed = suspicionMult - 2;
    return confirmations && needed >= 1 && liveCount - 2 >= needed ? needed : 0;
  }
}

/**
 * The number of last calls to one suspect. With 30 % packet loss, all ten round trips fail about
 * once in a thousand times (0.51^10).
 */
const LAST_CALLS = 10;
/**
 * The number of repeated suspicions (`lastCall`) that a node sends in one probe interval, to all
 * suspects together. Further repeats are not sent (`tooManyLastCalls`), and the suspicion
 * continues. The limit is enough for about 50 suspects, and prevents a storm of packets during a
 * partition.
 */
export const MAX_LAST_CALLS = 512;
/**
 * Early calls may use only half of `MAX_LAST_CALLS`. The rest is reserved for last calls, which
 * prevent live members from being declared dead.
 */
const MAX_EARLY_CALLS = MAX_LAST_CALLS / 2;

/** The expected number of members that send their last calls to a member that all suspect. */
export const CALLERS = 100;
/** The number of probe intervals that a dead claim needs to reach the members of a large cluster. */
const CALLERS_LEAD = 2;
/** With more suspects than this, as in a partition, claims wait for each other in the queue. */
const FEW_SUSPECTS = 8;

/** Whether an accusation by this member is a confirmation that is new and needed. */
export function isConfirmation(suspicion: Suspicion, by: string): boolean {
  const { confirmedBy, confirmationsNeeded } = suspicion;
  return (
    by !== suspicion.by && confirmedBy.length < confirmationsNeeded && !confirmedBy.includes(by)
  );
}

function endOf(suspicion: RunningSuspicion): Instant {
  const { startedAt, timeoutMs, excusedMs, heldUntil, verifiedAt } = suspicion;
  return laterOf(heldUntil, earlier(verifiedAt, later(startedAt, timeoutMs + excusedMs)));
}

function laterOf(a: Instant, b: Instant): Instant {
  return a > b ? a : b;
}
