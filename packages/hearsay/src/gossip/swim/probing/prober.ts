/**
 * SWIM's failure detector, one round at a time: ping a member, ask relays to ping it, and report it
 * as unreachable if no ack arrives.
 *
 *     idle ──interval──▶ direct ──timeout──▶ indirect ──end of interval──▶ idle (unreachable)
 *      ▲                   │ ack                │ ack, or TCP ack
 *      └───────────────────┴────────────────────┘ (reachable)
 *
 * The first round begins as soon as this node has joined another node. Later rounds keep their
 * randomized schedule:
 *
 *     start      joined           random start    random start + interval
 *       ├──────────┼─────────────────────┼──────────────────┼────▶
 *                  first round           second             third
 *
 * Local health scales the interval and the timeout when a round begins. Timeouts run from `now`,
 * not from a schedule, and a late wake-up extends them.
 *
 * An ack counts if it has the current round's sequence number, whatever its source: it may come
 * through a relay, or from another address of the peer. A TCP ack counts only at the end of the
 * round, because a UDP ack may still arrive. If the target gets no packets at all, the direct ping
 * uses TCP, and its ack counts at once.
 * @see SWIM §3.1; Lifeguard §III.A; docs/protocols/swim.md, lifeguard.md
 * @module
 */
import { assertNever, later, NEVER } from "../../../core/kernel/index.ts";
import type { Address, Incarnation, Instant, ProbeSeq, Rng } from "../../../core/kernel/index.ts";
import type { MembershipConfig } from "../config.ts";
import type { Symptoms } from "../degradation/symptoms.ts";
import type { Member } from "../members/member.ts";
import { knowsNacks, knowsTcpPings } from "../versions.ts";
import type { LocalHealth } from "./local-health.ts";
import type { TcpPingResult } from "./tcp-pinger.ts";

export type ProberConfig = Pick<
  MembershipConfig,
  | "probeIntervalMs"
  | "probeTimeoutMs"
  | "indirectChecks"
  | "awarenessScalesTimeout"
  | "nacks"
  | "tcpPing"
  | "probeEvents"
>;

/** The dependencies of a prober. */
export interface ProberNeeds {
  readonly symptoms?: Symptoms | undefined;
  readonly health: LocalHealth;
  /** The next member to probe, or `undefined` if there is none. */
  nextTarget(now: Instant, rng: Rng): Member | undefined;
  /** Up to `count` distinct alive members other than `target`. */
  relays(target: Member, count: number, rng: Rng): readonly Member[];
  /** A sequence number that no other probe of this node uses. */
  nextSeq(): ProbeSeq;
  /**
   * Starts a sweep. Called when most relays of several failed rounds were silent, which suggests
   * that most members are gone.
   */
  startSweep(now: Instant): void;
}

/** The effects of a prober. */
export interface ProberEffects {
  ping(target: Member, seq: ProbeSeq): void;
  pingRequest(relay: Member, target: Member, seq: ProbeSeq, wantsNack: boolean): void;
  /**
   * Sends a ping over TCP. The result is reported to `handleTcpPinged`, unless `endTcpPing` is
   * called first.
   */
  tcpPing(target: Member, seq: ProbeSeq): void;
  endTcpPing(seq: ProbeSeq): void;
  /**
   * Called when the target has answered in time and this node was not delayed. It is called only if
   * `probeEvents` is set.
   */
  probed(target: Member, rttMs: number, payload: Uint8Array | undefined): void;
  /** Called when neither this node nor a relay has received an ack from the target. */
  unreachable(target: Member, round: ProbeRound): void;
  /** Called when the target has answered over TCP, but no ack has arrived in a packet. */
  reachableByTcp(target: Member, round: ProbeRound): void;
}

/** The details of a round in which no ack arrived in a packet. */
export interface ProbeRound {
  readonly incarnation: Incarnation;
  readonly seq: ProbeSeq;
  readonly startedAt: Instant;
  /** The timeout for a direct ack. `intervalMs` is the timeout for the whole round. */
  readonly timeoutMs: number;
  readonly intervalMs: number;
  /** The local health score when the round began; 0 is healthy. */
  readonly localHealth: number;
  readonly relays: readonly Member[];
  /**
   * The number of nacks that were requested from the relays. `nacksReceived` counts those that
   * arrived.
   */
  readonly nacksExpected: number;
  readonly nacksReceived: number;
  readonly tcp: TcpPingResult;
  /** The time that was added to the round because this node was itself delayed. */
  readonly excusedMs: number;
}

/**
 * The number of consecutive silent rounds that starts a sweep. If a tenth of the members are lost,
 * one round in 360 is silent, and three in a row almost never are.
 */
const SILENT_ROUNDS = 3;

type Phase = "idle" | "direct" | "indirect";

export class Prober {
  /** When `handleTimeout` must next be called. */
  deadline: Instant = NEVER;
  readonly #config: ProberConfig;
  readonly #needs: ProberNeeds;
  private phase: Phase = "idle";
  private startedAt: Instant = NEVER;
  private timeoutMs = 0;
  private intervalMs = 0;
  private localHealth = 0;
  private excusedMs = 0;
  private target: Member | undefined;
  private incarnation = 0 as Incarnation;
  private seq = 0 as ProbeSeq;
  private relays: readonly Member[] = NO_MEMBERS;
  private nacksExpected = 0;
  /** The sources of nacks, so that a duplicated packet counts once. */
  private nackedBy: readonly Address[] = NO_ADDRESSES;
  private tcp: TcpPingResult = "notTried";
  /**
   * The number of consecutive rounds, up to the latest, in which the target and most relays were
   * silent.
   */
  private silentRounds = 0;
  /** Whether no member has been probed yet. */
  private isUntried = true;
  /**
   * The randomly chosen start time, kept here while the first round runs ahead of schedule.
   * Otherwise it is `NEVER`.
   */
  private randomStart: Instant = NEVER;

  constructor(config: ProberConfig, needs: ProberNeeds) {
    this.#config = config;
    this.#needs = needs;
  }

  /** Whether no round is in progress. */
  get isIdle(): boolean {
    return this.phase === "idle";
  }

  /**
   * Starts probing after a random fraction of an interval, so that nodes that start together do not
   * probe at the same time.
   */
  start(now: Instant, rng: Rng): void {
    this.deadline = later(now, rng.below(this.#config.probeIntervalMs));
  }

  /**
   * Called when this node has joined another node. If it has not probed yet, it does so now, which
   * shows immediately whether packets get through. Later rounds keep their randomized schedule.
   */
  handleJoined(now: Instant): void {
    if (!this.isUntried || this.randomStart !== NEVER || this.deadline === NEVER) return;
    this.randomStart = this.deadline;
    this.deadline = now;
  }

  /** Ends the current round without a result, and starts no further round. */
  stop(): void {
    this.phase = "idle";
    this.deadline = NEVER;
  }

  /** Returns whether the ack answers the ping of the current round. */
  handleAck(
    seq: ProbeSeq,
    payload: Uint8Array | undefined,
    now: Instant,
    effects: Pick<ProberEffects, "endTcpPing" | "probed">,
  ): boolean {
    if (this.phase === "idle" || seq !== this.seq) return false;
    if (this.phase === "direct") this.#needs.symptoms?.handleDirectAck();
    const isReported = this.#config.probeEvents && this.phase === "direct" && this.excusedMs === 0;
    if (isReported) effects.probed(this.target as Member, now - this.startedAt, payload);
    this.#succeed(now);
    if (this.tcp !== "notTried") effects.endTcpPing(seq);
    return true;
  }

  /**
   * Handles a relay's report that it got no answer. The nack shows that this node and its path to
   * the relay work.
   */
  handleNack(seq: ProbeSeq, from: Address): void {
    if (this.phase !== "indirect" || seq !== this.seq) return;
    const isNew = !this.nackedBy.includes(from);
    if (!isNew || this.nackedBy.length >= this.nacksExpected) return;
    this.nackedBy = [...this.nackedBy, from];
    this.#needs.symptoms?.handleNack();
  }

  /**
   * Returns whether the TCP ping belongs to this round. If it was the direct ping, an answer ends
   * the round.
   */
  handleTcpPinged(seq: ProbeSeq, result: TcpPingResult, now: Instant): boolean {
    if (this.phase === "idle" || seq !== this.seq) return false;
    if (this.phase === "indirect") this.tcp = result;
    else if (result === "answered") this.#succeed(now);
    return true;
  }

  /**
   * Extends the round by `lateMs`, the time for which this node was delayed. The round also gets at
   * least one more timeout, because the socket may have dropped the ack.
   */
  extendDeadlines(lateMs: number, now: Instant): void {
    if (this.phase === "idle") return;
    this.excusedMs += lateMs;
    const left = Math.max(this.deadline + lateMs - now, this.timeoutMs);
    this.deadline = later(now, left);
  }

  handleTimeout(now: Instant, rng: Rng, effects: ProberEffects): void {
    if (now < this.deadline) return;
    switch (this.phase) {
      case "idle":
        return this.#begin(now, rng, effects);
      case "direct":
        return this.#askOthers(now, rng, effects);
      case "indirect":
        return this.#conclude(now, effects);
      default:
        assertNever(this.phase);
    }
  }

  #begin(now: Instant, rng: Rng, effects: ProberEffects): void {
    const { probeIntervalMs, probeTimeoutMs, awarenessScalesTimeout } = this.#config;
    const { score, factor } = this.#needs.health;
    const target = this.#needs.nextTarget(now, rng);
    this.startedAt = now;
    this.localHealth = score;
    this.intervalMs = probeIntervalMs * factor;
    this.timeoutMs = awarenessScalesTimeout ? probeTimeoutMs * factor : probeTimeoutMs;
    this.excusedMs = 0;
    this.target = target;
    this.relays = NO_MEMBERS;
    this.nacksExpected = 0;
    this.nackedBy = NO_ADDRESSES;
    this.tcp = "notTried";
    if (target === undefined) return this.#finish(now);
    this.isUntried = false;
    this.seq = this.#needs.nextSeq();
    this.incarnation = target.incarnation;
    this.phase = "direct";
    this.deadline = later(now, this.timeoutMs);
    effects.ping(target, this.seq);
  }

  #askOthers(now: Instant, rng: Rng, effects: ProberEffects): void {
    const { indirectChecks, nacks, tcpPing } = this.#config;
    const target = this.target as Member;
    const seq = this.seq;
    this.#needs.symptoms?.handleMiss(target.name, this.localHealth, this.startedAt, now);
    this.relays = this.#needs.relays(target, indirectChecks, rng);
    this.phase = "indirect";
    this.deadline = later(now, this.intervalMs - this.timeoutMs);
    const wantsNack = (relay: Member): boolean => nacks && knowsNacks(relay.versions);
    this.nacksExpected = this.relays.filter(wantsNack).length;
    const overTcp = tcpPing && knowsTcpPings(target.versions);
    if (overTcp) this.tcp = "silent";
    for (const relay of this.relays) effects.pingRequest(relay, target, seq, wantsNack(relay));
    if (overTcp) effects.tcpPing(target, seq);
  }

  /** Concludes a round that has timed out without an ack in a packet. */
  #conclude(now: Instant, effects: ProberEffects): void {
    const target = this.target as Member;
    const round = {
      incarnation: this.incarnation,
      seq: this.seq,
      startedAt: this.startedAt,
      timeoutMs: this.timeoutMs,
      intervalMs: this.intervalMs,
      localHealth: this.localHealth,
      relays: this.relays,
      nacksExpected: this.nacksExpected,
      nacksReceived: this.nackedBy.length,
      tcp: this.tcp,
      excusedMs: this.excusedMs,
    };
    if (this.tcp === "answered") {
      this.#succeed(now);
      return effects.reachableByTcp(target, round);
    }
    // A silent relay suggests that this node is slow, whereas a nack suggests that the target has
    // failed.
    const missing = this.nacksExpected - this.nackedBy.length;
    this.#needs.health.change(this.nacksExpected > 0 ? missing : 1);
    const isSilent = missing > round.nacksReceived;
    this.silentRounds = isSilent ? this.silentRounds + 1 : 0;
    if (isSilent && this.silentRounds % SILENT_ROUNDS === 0) this.#needs.startSweep(now);
    if (round.nacksReceived === 0) {
      const asked = missing === this.relays.length ? this.relays.map(({ name }) => name) : [];
      this.#needs.symptoms?.handleSilence(target.name, asked, this.startedAt, now);
    }
    this.#finish(now);
    if (round.tcp !== "notTried") effects.endTcpPing(round.seq);
    effects.unreachable(target, round);
  }

  #succeed(now: Instant): void {
    this.#needs.health.change(-1);
    this.silentRounds = 0;
    this.#finish(now);
  }

  #finish(now: Instant): void {
    this.phase = "idle";
    this.target = undefined;
    this.deadline = later(this.startedAt, this.intervalMs + this.excusedMs);
    if (this.randomStart === NEVER) return;
    // The first round may have lasted beyond the random start time.
    while (this.randomStart < now) this.randomStart = later(this.randomStart, this.intervalMs);
    this.deadline = this.randomStart;
    this.randomStart = NEVER;
  }
}

const NO_MEMBERS: readonly Member[] = [];
const NO_ADDRESSES: readonly Address[] = [];
