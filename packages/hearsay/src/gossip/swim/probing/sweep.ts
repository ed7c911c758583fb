/**
 * A sweep pings all members at once, to detect the loss of many members. With one probe per
 * interval that would take minutes, especially because dead relays worsen a survivor's local health
 * and so slow its probes.
 *
 *     three silent rounds ───────┬─▶ three direct passes ─▶ two passes with relays ─▶ suspicions
 *     most members are suspect ──┘
 *
 * Each pass pings the members that have not answered yet. Their silence may be this node's own
 * fault, so the sweep is as cautious as Lifeguard:
 *
 * - The first member that answers is the _control_, and gets a ping in every pass. The sweep
 *   suspects no member unless the control keeps answering. A control that is reached over TCP
 *   proves nothing about the members that are reached by datagrams.
 * - A memberlist node may answer only over TCP, and has no links on which it could refute a
 *   suspicion. It is therefore suspected only after a TCP ping, which the passes with relays send.
 * - If no member answers, this node may be isolated, so it suspects the members only after
 *   `OUTAGE_MS`.
 * - If this node wakes up late, it repeats the pass. If that happens often, the sweep ends without
 *   a result.
 * @see docs/protocols/lifeguard.md#sweeps
 * @module
 */
import { earlier, later, LazyMap, NEVER, OUTAGE_MS } from "../../../core/kernel/index.ts";
import type { Incarnation, Instant, ProbeSeq, Rng } from "../../../core/kernel/index.ts";
import type { MembershipConfig } from "../config.ts";
import { isGone } from "../members/member.ts";
import type { Member } from "../members/member.ts";
import type { LocalHealth } from "./local-health.ts";
import type { PingNumbers } from "./ping-numbers.ts";
import type { ProberEffects } from "./prober.ts";
import type { TcpPingResult } from "./tcp-pinger.ts";

const DIRECT_PASSES = 3;
const PASSES = 5;
/** The number of acks that the control must send. It gets up to four pings, and may miss one. */
const CONTROL_ACKS = 3;
/**
 * A pass sends this many pings per tenth of a probe interval, so that the acks fit into the socket
 * buffer.
 */
const BATCH_PINGS = 50;
/**
 * The number of TCP pings in one pass of a sweep. It leaves some of the concurrent TCP pings to
 * ordinary probes. Further memberlist nodes wait for the next sweep.
 */
const PASS_TCP_PINGS = 56;
/**
 * The minimum number of suspects for a confirming sweep. Ordinary probes confirm a smaller number
 * of suspicions within seconds.
 */
const MANY_SUSPECTS = 8;
/**
 * The expected number of members that start a sweep to confirm the suspicions. Two confirmations
 * are usually enough.
 */
const CONFIRMING_MEMBERS = 8;

export type SweepConfig = Pick<MembershipConfig, "probeIntervalMs" | "nacks" | "lastCall">;

export interface SweepNeeds {
  readonly health: LocalHealth;
  readonly numbers: PingNumbers;
  /** The other members that are alive or suspect. */
  targets(): readonly Member[];
  /** Whether pings to the member travel over TCP. */
  usesLink(member: Member): boolean;
  /** Whether the member accepts TCP pings, but no links. */
  needsTcpPing(member: Member): boolean;
}

export type SweepEffects = Pick<
  ProberEffects,
  "ping" | "pingRequest" | "tcpPing" | "endTcpPing" | "unreachable"
>;

interface Target {
  readonly member: Member;
  readonly incarnation: Incarnation;
  readonly relays: Member[];
  tcp: TcpPingResult;
}

interface RunningSweep {
  readonly startedAt: Instant;
  pass: number;
  lateWakeUps: number;
  /** The sequence numbers of the targets that the current pass has yet to ping. */
  unsent: ProbeSeq[];
  /** The sequence numbers of the current pass's TCP pings. */
  readonly overTcp: ProbeSeq[];
  /** The members that have answered a direct pass. The first of them is the control. */
  readonly answered: Member[];
  controlSeq: ProbeSeq | undefined;
  controlAcks: number;
}

export class Sweep {
  /** When `handleTimeout` must next be called. */
  deadline: Instant = NEVER;
  readonly #config: SweepConfig;
  readonly #needs: SweepNeeds;
  /**
   * The time at which this node last received a message, moved forward by any time for which the
   * node has been delayed since.
   */
  private receivedAt: Instant;
  /** Whether this node has reacted to the current majority of suspects. */
  private hasConfirmed = false;
  private running: RunningSweep | undefined;
  /**
   * The targets that have not answered. A target keeps its sequence number in all passes, so that a
   * slow ack still counts.
   */
  private readonly unanswered = new LazyMap<ProbeSeq, Target>();

  constructor(config: SweepConfig, now: Instant, needs: SweepNeeds) {
    this.#config = config;
    this.#needs = needs;
    this.receivedAt = now;
  }

  handleReceived(now: Instant): void {
    this.receivedAt = now;
  }

  /**
   * Called after every change of the member list. When another member's sweep has made most members
   * suspect, a few members start their own sweeps, because unconfirmed suspicions last six times as
   * long.
   */
  reconsider(suspects: number, alive: number, now: Instant, rng: Rng): void {
    const isOutnumbered = suspects >= MANY_SUSPECTS && suspects > alive;
    const isNew = isOutnumbered && !this.hasConfirmed && alive > 0 && this.#isEnabled;
    this.hasConfirmed = isOutnumbered;
    if (this.running !== undefined) return;
    if (!isOutnumbered) this.deadline = NEVER;
    // Wait one interval first, because when a partition heals, most members are suspect only until
    // their refutations arrive.
    if (isNew && rng.below(alive) < CONFIRMING_MEMBERS) {
      this.deadline = later(now, this.#config.probeIntervalMs);
    }
  }

  start(now: Instant): void {
    if (this.#isEnabled && this.running === undefined) this.deadline = now;
  }

  handleAck(seq: ProbeSeq): void {
    const sweep = this.running as RunningSweep;
    const target = this.unanswered.get(seq);
    if (seq === sweep.controlSeq) sweep.controlAcks++;
    if (target !== undefined && sweep.pass <= DIRECT_PASSES) sweep.answered.push(target.member);
    this.unanswered.delete(seq);
  }

  handleTcpPinged(seq: ProbeSeq, result: TcpPingResult): void {
    const target = this.unanswered.get(seq);
    if (target !== undefined) target.tcp = result;
  }

  handleTimeout(now: Instant, effects: SweepEffects): void {
    if (now < this.deadline) return;
    const sweep = (this.running ??= this.#begin(now));
    if (sweep.unsent.length === 0) {
      for (const seq of sweep.overTcp.splice(0)) effects.endTcpPing(seq);
      if (sweep.pass === PASSES) return this.#conclude(sweep, now, effects);
      this.#beginPass(sweep, effects);
    }
    for (const seq of sweep.unsent.splice(0, BATCH_PINGS)) this.#ping(sweep, seq, effects);
    const { probeIntervalMs } = this.#config;
    const isLastBatch = sweep.unsent.length === 0;
    this.deadline = later(now, isLastBatch ? probeIntervalMs : Math.ceil(probeIntervalMs / 10));
  }

  /**
   * Repeats the current pass, because this node was delayed by `lateMs` and may have missed acks.
   */
  extendDeadlines(lateMs: number, now: Instant): void {
    this.receivedAt = earlier(later(this.receivedAt, lateMs), now);
    const sweep = this.running;
    if (sweep === undefined) return;
    if (++sweep.lateWakeUps > PASSES) return this.stop();
    sweep.pass = Math.max(sweep.pass - 1, 0);
    sweep.unsent = [];
    for (const seq of sweep.overTcp) this.handleTcpPinged(seq, "notTried");
    this.deadline = later(now, this.#config.probeIntervalMs);
  }

  /** Ends a running sweep without a result. */
  stop(): void {
    const { numbers } = this.#needs;
    for (const seq of this.unanswered.keys()) numbers.release(seq);
    if (this.running?.controlSeq !== undefined) numbers.release(this.running.controlSeq);
    this.unanswered.clear();
    this.running = undefined;
    this.deadline = NEVER;
  }

  /**
   * A sweep requires `nacks`, which reveal silent relays, and `lastCall`, which protects the
   * members that a sweep suspects wrongly.
   */
  get #isEnabled(): boolean {
    return this.#config.nacks && this.#config.lastCall;
  }

  #begin(now: Instant): RunningSweep {
    const { numbers } = this.#needs;
    for (const member of this.#needs.targets()) {
      const { incarnation } = member;
      const target: Target = { member, incarnation, relays: [], tcp: "notTried" };
      this.unanswered.set(numbers.next("sweep"), target);
    }
    const control = { controlSeq: undefined, controlAcks: 0 };
    const lists = { unsent: [], overTcp: [], answered: [] };
    return { startedAt: now, pass: 0, lateWakeUps: 0, ...lists, ...control };
  }

  #beginPass(sweep: RunningSweep, effects: SweepEffects): void {
    const { numbers } = this.#needs;
    sweep.pass++;
    sweep.unsent = [...this.unanswered.keys()];
    const [control] = sweep.answered;
    if (control === undefined || isGone(control)) return;
    if (sweep.controlSeq !== undefined) numbers.release(sweep.controlSeq);
    sweep.controlSeq = numbers.next("sweep");
    effects.ping(control, sweep.controlSeq);
  }

  #ping({ pass, answered, overTcp }: RunningSweep, seq: ProbeSeq, effects: SweepEffects): void {
    const target = this.unanswered.get(seq);
    if (target === undefined || isGone(target.member)) return;
    effects.ping(target.member, seq);
    if (pass > DIRECT_PASSES && this.#lacksTcpPing(target) && overTcp.length < PASS_TCP_PINGS) {
      target.tcp = "silent";
      overTcp.push(seq);
      effects.tcpPing(target.member, seq);
    }
    const relay = pass > DIRECT_PASSES ? answered[(seq + pass) % answered.length] : undefined;
    if (relay === undefined || isGone(relay)) return;
    target.relays.push(relay);
    effects.pingRequest(relay, target.member, seq, false);
  }

  #lacksTcpPing({ member, tcp }: Target): boolean {
    return tcp === "notTried" && this.#needs.needsTcpPing(member);
  }

  #conclude(sweep: RunningSweep, now: Instant, effects: SweepEffects): void {
    const { startedAt, controlAcks, answered } = sweep;
    const needs = this.#needs;
    const control = controlAcks >= CONTROL_ACKS ? answered[0] : undefined;
    const isIsolated = now - this.receivedAt >= OUTAGE_MS;
    const isPathTested = (member: Member): boolean =>
      control !== undefined && (needs.usesLink(member) || !needs.usesLink(control));
    const silent = [...this.unanswered].filter(
      ([, one]) => (isIsolated || isPathTested(one.member)) && !this.#lacksTcpPing(one),
    );
    this.stop();
    this.hasConfirmed ||= silent.length > 0;
    const facts = {
      startedAt,
      timeoutMs: now - startedAt,
      intervalMs: now - startedAt,
      localHealth: needs.health.score,
      nacksExpected: 0,
      nacksReceived: 0,
      excusedMs: 0,
    } as const;
    for (const [seq, { member, incarnation, relays, tcp }] of silent) {
      effects.unreachable(member, { incarnation, seq, relays, tcp, ...facts });
    }
  }
}
