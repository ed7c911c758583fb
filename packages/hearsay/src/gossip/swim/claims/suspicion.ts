/**
 * Suspicion timers: each timer gives a suspected member time to refute the suspicion before it is
 * declared dead.
 *
 *     start ──▶ running ──last calls──▶ called ──timeout──▶ expired (the member is declared dead)
 *                │  ▲└──────────────────────┴──cancel: the member has refuted, or another node was faster
 *                └──┘ confirm: another node suspects it, too, and the timeout shrinks
 *
 *     0 confirmations   ├───────────────── longest ─────────────────┤
 *     1                 ├────── … ──────┤
 *     all needed        ├── min ──┤
 *
 * A single accuser may be slow itself, so the timeout starts long. Independent confirmations
 * shorten it.
 *
 * Just before the timeout, the suspect gets the suspicion directly several times ("last calls").
 * The gossip or the refutation may have been lost. When hundreds are suspected at once, as in a
 * partition, each gets fewer last calls, and its suspicion lasts until it has had the final one.
 *
 * A suspicion that lacks confirmations has usually been refuted, and gossip has missed this node.
 * The suspect therefore also gets an "early call" after each minimum timeout.
 * @see SWIM §4.2; Lifeguard §III.B; docs/protocols/lifeguard.md, suspicion
 * @module
 */
import { Deadlines, earlier, later, LazyMap, NEVER } from "../../../core/kernel/index.ts";
import type { Instant } from "../../../core/kernel/index.ts";
import type { MembershipConfig } from "../config.ts";
import { shrunkTimeout, suspicionTimeout } from "../formulas.ts";
import type { Member } from "../members/member.ts";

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
  /** The first accuser. */
  readonly by: string;
  /** Further accusers in the order of their reports; at most as many as are needed. */
  readonly confirmedBy: readonly string[];
  /** Confirmations that shrink the timeout to its minimum. */
  readonly confirmationsNeeded: number;
  /** Time added because this node was itself delayed. */
  readonly excusedMs: number;
}

interface RunningSuspicion extends Suspicion {
  timeoutMs: number;
  confirmationsNeeded: number;
  excusedMs: number;
  readonly confirmedBy: string[];
  /** The suspicion does not expire before this time. */
  heldUntil: Instant;
  callsLeft: number;
  earlyCallAt: Instant;
}

export interface SuspicionEffects {
  /** Repeats the suspicion to the suspect, for an early call or a last call. */
  lastCall(member: Member): void;
  expired(member: Member, suspicion: Suspicion): void;
  /** Counts a skipped last call. */
  drop(reason: string): void;
}

export class Suspicions {
  readonly #config: SuspicionConfig;
  private readonly running = new LazyMap<Member, RunningSuspicion>();
  private readonly deadlines = new Deadlines<Member>();
  /** Start of the current probe interval, and the last calls made in it. */
  private callsSince: Instant = -Infinity as Instant;
  private callsMade = 0;

  constructor(config: SuspicionConfig) {
    this.#config = config;
  }

  /** When `handleTimeout` must next be called. */
  get deadline(): Instant {
    return this.deadlines.next;
  }

  has(member: Member): boolean {
    return this.running.has(member);
  }

  /** Suspicions that are running. */
  get size(): number {
    return this.running.size;
  }

  /** The running suspicion against `member`, if there is one. */
  of(member: Member): Suspicion | undefined {
    return this.running.get(member);
  }

  /** Begins to suspect `member`. `liveCount` includes the suspect and this node. */
  start(member: Member, by: string, liveCount: number, now: Instant): void {
    const { suspicion, suspicionMult, suspicionMaxTimeoutMult, probeIntervalMs } = this.#config;
    const confirmationsNeeded = this.#confirmationsNeeded(liveCount);
    // Without suspicion, a member that does not answer has no time to refute: SWIM without §4.2.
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
      earlyCallAt: this.#config.lastCall ? later(now, minMs) : NEVER,
    });
    this.#schedule(member, now);
  }

  /**
   * Records that `by` also suspects the member. Returns whether the confirmation is new and needed,
   * in which case this node gossips it.
   */
  confirm(member: Member, by: string, now: Instant): boolean {
    const suspicion = this.running.get(member);
    if (suspicion === undefined || by === suspicion.by) return false;
    const { confirmedBy, confirmationsNeeded } = suspicion;
    if (confirmedBy.length >= confirmationsNeeded || confirmedBy.includes(by)) return false;
    confirmedBy.push(by);
    this.#shrink(member, suspicion, now);
    return true;
  }

  /**
   * A member is gone, and `liveCount` are left. If too few are left to confirm, all suspicions get
   * their minimum timeout.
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
   * This node was `lateMs` late. Every suspicion is extended by that. The socket may have dropped
   * the refutation, so the suspicion also lasts that long from now, up to its minimum timeout. A
   * fixed hold would never end on a node that stalls briefly every few seconds.
   */
  extendDeadlines(lateMs: number, now: Instant): void {
    for (const [member, suspicion] of this.running) {
      suspicion.excusedMs += lateMs;
      const heldUntil = later(now, Math.min(lateMs, suspicion.minTimeoutMs));
      suspicion.heldUntil = laterOf(suspicion.heldUntil, heldUntil);
      suspicion.callsLeft = this.#initialCalls;
      this.#schedule(member, now);
    }
  }

  handleTimeout(now: Instant, effects: SuspicionEffects): void {
    for (;;) {
      const member = this.deadlines.takeDue(now);
      if (member === undefined) return;
      const suspicion = this.running.get(member) as RunningSuspicion;
      if (now < this.#nextStepAt(suspicion)) {
        suspicion.earlyCallAt = later(now, suspicion.minTimeoutMs);
        this.#schedule(member, now);
        if (this.#countCall(MAX_EARLY_CALLS, now)) effects.lastCall(member);
      } else if (suspicion.callsLeft > 0) {
        const roomFor = Math.max(Math.ceil((endOf(suspicion) - now) / this.#callMs) - 1, 0);
        suspicion.callsLeft = Math.min(suspicion.callsLeft - 1, roomFor);
        const mayCall = this.#mayCall(suspicion, now);
        if (!mayCall && suspicion.callsLeft === 0) {
          suspicion.callsLeft = 1;
          suspicion.heldUntil = later(
            this.callsSince,
            this.#config.probeIntervalMs + 2 * this.#callMs,
          );
        }
        this.#schedule(member, now);
        if (mayCall) effects.lastCall(member);
        else effects.drop("tooManyLastCalls");
      } else {
        this.running.delete(member);
        effects.expired(member, suspicion);
      }
    }
  }

  /**
   * Rate limit of last calls; a call that passes is counted. With many suspects, each gets an
   * evenly spaced subset of its calls, which includes the final one.
   */
  #mayCall({ callsLeft }: RunningSuspicion, now: Instant): boolean {
    const each = Math.max(1, Math.floor(MAX_LAST_CALLS / this.running.size));
    if (each < LAST_CALLS && (callsLeft * each) % LAST_CALLS >= each) return false;
    return this.#countCall(MAX_LAST_CALLS, now);
  }

  /** Counts a call, unless the current probe interval has had `limit` calls of either kind. */
  #countCall(limit: number, now: Instant): boolean {
    if (now - this.callsSince >= this.#config.probeIntervalMs) {
      this.callsSince = now;
      this.callsMade = 0;
    }
    if (this.callsMade >= limit) return false;
    this.callsMade++;
    return true;
  }

  /** Shortens the timeout for the confirmations, but leaves time for the remaining last calls. */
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
   * Sets the deadline of the next call, or of the expiry. It is never in the past, because
   * that would look as if this node were late.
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

  /** Time between two calls, and from the last to the end. */
  get #callMs(): number {
    return this.#config.probeIntervalMs / LAST_CALLS;
  }

  /** memberlist's rule: `suspicionMult - 2`, or none if the cluster has too few other members. */
  #confirmationsNeeded(liveCount: number): number {
    const { confirmations, suspicionMult } = this.#config;
    const needed = suspicionMult - 2;
    return confirmations && needed >= 1 && liveCount - 2 >= needed ? needed : 0;
  }
}

/**
 * Last calls to one suspect. With 30 % packet loss, all ten round trips fail once in a thousand
 * times (0.51^10).
 */
const LAST_CALLS = 10;
/**
 * Repeated suspicions (`lastCall`) that a node sends in one probe interval, to all suspects
 * together. Further repeats are not sent (`tooManyLastCalls`), and the suspicion continues. The
 * limit is enough for about 50 suspects, and prevents a storm of packets during a partition.
 */
export const MAX_LAST_CALLS = 512;
/** Early calls leave half of the limit to last calls, which prevent false deaths. */
const MAX_EARLY_CALLS = MAX_LAST_CALLS / 2;

function endOf({ startedAt, timeoutMs, excusedMs, heldUntil }: RunningSuspicion): Instant {
  return laterOf(heldUntil, later(startedAt, timeoutMs + excusedMs));
}

function laterOf(a: Instant, b: Instant): Instant {
  return a > b ? a : b;
}
