/**
 * Decides whether this node is degraded.
 *
 * A suspicion alone proves nothing, because a degraded member accuses healthy members. Unanswered
 * probes alone prove nothing, because their targets may have crashed. An incident therefore needs
 * both: this node has seen itself isolated or paused, and has then refuted a suspicion.
 * @see docs/protocols/degradation.md
 * @module
 */
import { earlier, LazySet, MINUTE_MS, exp, later, ln, NEVER } from "../../../core/kernel/index.ts";
import type { Instant } from "../../../core/kernel/index.ts";
import type { DegradedReason } from "../tags.ts";

/**
 * The penalty for an incident. A pause has the lower penalty, because it may also incur
 * `BLOCKED_WINDOW_PENALTY`.
 */
const INCIDENT_PENALTIES: Readonly<Record<DegradedReason, number>> = {
  network: 1000,
  eventLoop: 700,
};
const BLOCKED_WINDOW_PENALTY = 500;
/**
 * The penalty for a missed ping while this node is already degraded and has a poor local health
 * score.
 */
const RELAPSE_PENALTY = 500;
const POOR_HEALTH_SCORE = 2;
const HALF_LIFE_PROBES = 60;

// These times do not shrink with the probe interval, so that scheduling noise causes no incidents.
const MIN_PAUSE_MS = 1000;
const MIN_SILENCE_MS = 900;
const INCIDENT_GAP_MS = 5000;

/**
 * The number of silent members that indicates isolation. With a lower number, one unhealthy member
 * and one lost packet would look like isolation.
 */
const SILENT_MEMBERS = 3;
const UNREACHABLE_MEMBERS = 2;
/**
 * This many consecutive direct acks clear the evidence, because a later suspicion must have another
 * cause.
 */
const ACKS_TO_CLEAR = 8;
/**
 * The number of probe intervals without any message that indicates a repeated isolation. A member
 * is normally pinged about once per probe interval.
 */
const QUIET_PROBES = 6;
/**
 * In a cluster of three, a healthy peer pings this node at least once in this many probe intervals.
 */
const NO_MESSAGE_PROBES = 3;
/**
 * The number of silent members that indicates isolation if, in addition, no message has arrived for
 * three probe intervals.
 */
const NO_MESSAGE_MEMBERS = 2;

export class Symptoms {
  private readonly damping: Damping;
  private readonly loop = new LoopSampler();
  /**
   * The members that have not answered since the last direct ack or nack. `unreachable` holds the
   * members whose probes have failed in the same period.
   */
  private readonly silent = new LazySet<string>();
  private readonly unreachable = new LazySet<string>();
  private silentSince = 0;
  private acksInRow = 0;
  /** The observed symptom that would explain why another member suspects this node. */
  private evidence: DegradedReason | undefined;
  private incidentAt = -Infinity;
  private isolatedAt = -Infinity;
  private receivedAt = 0;
  readonly #halfLifeMs: number;
  readonly #quietMs: number;
  readonly #noMessageMs: number;

  constructor(probeIntervalMs: number) {
    this.#halfLifeMs = Math.max(MINUTE_MS, HALF_LIFE_PROBES * probeIntervalMs);
    this.#quietMs = Math.max(INCIDENT_GAP_MS, QUIET_PROBES * probeIntervalMs);
    this.#noMessageMs = NO_MESSAGE_PROBES * Math.max(MIN_SILENCE_MS, probeIntervalMs);
    this.damping = new Damping(this.#halfLifeMs);
  }

  get reason(): DegradedReason | undefined {
    return this.damping.reason;
  }

  get deadline(): Instant {
    return earlier(this.loop.deadline, this.damping.deadline);
  }

  /** Starts monitoring, once this node has a peer. */
  start(now: Instant): void {
    this.loop.start(now);
  }

  /** Must be called before each input. `lateMs` is how late the membership timer has fired. */
  handleInput(lateMs: number, now: Instant): void {
    if (lateMs >= MIN_PAUSE_MS && now - lateMs >= this.incidentAt) {
      this.evidence = "eventLoop";
      this.acksInRow = 0;
    }
    if (this.loop.handleInput(lateMs, now)) {
      this.damping.penalize(BLOCKED_WINDOW_PENALTY, "eventLoop", now);
    }
    this.damping.handleTimeout(now);
  }

  /**
   * Records a message from another member. The time since the previous message is evidence of
   * isolation in two cases. A cluster of three has too few peers to reach `SILENT_MEMBERS`. And
   * after an isolation, Lifeguard slows the probes so much that they can miss the next isolation.
   */
  handleReceived(now: Instant): void {
    const gapMs = now - this.receivedAt;
    const hasAsked = this.silent.size >= NO_MESSAGE_MEMBERS && this.silentSince >= this.receivedAt;
    const wasIsolated = this.receivedAt - this.isolatedAt < this.#halfLifeMs;
    if ((hasAsked && gapMs >= this.#noMessageMs) || (wasIsolated && gapMs >= this.#quietMs)) {
      this.evidence ??= "network";
      this.acksInRow = 0;
    }
    this.receivedAt = now;
  }

  handleDirectAck(): void {
    this.#endSilence();
    if (this.evidence !== undefined && ++this.acksInRow >= ACKS_TO_CLEAR) this.evidence = undefined;
  }

  /**
   * Records a nack. A relay has answered, so the problem lies with the target of the probe and not
   * with this node.
   */
  handleNack(): void {
    this.#endSilence();
  }

  /** Records that the direct ping of a probe has timed out. */
  handleMiss(target: string, healthScore: number, startedAt: Instant, now: Instant): void {
    this.acksInRow = 0;
    if (this.reason === "network" && healthScore >= POOR_HEALTH_SCORE) {
      this.damping.penalize(RELAPSE_PENALTY, "network", now);
    }
    this.#addSilent([target], startedAt, now);
  }

  /** Records that neither the target of a probe nor any relay has answered. */
  handleSilence(target: string, relays: readonly string[], startedAt: Instant, now: Instant): void {
    if (startedAt > this.incidentAt && this.unreachable.size < UNREACHABLE_MEMBERS) {
      this.unreachable.add(target);
    }
    this.#addSilent(relays, startedAt, now);
  }

  /** Records that this node has refuted a claim that it is suspect or dead. */
  handleRefutation(now: Instant): void {
    this.handleReceived(now);
    if (this.evidence === undefined || now - this.incidentAt < INCIDENT_GAP_MS) return;
    // A blocked node reads its acks too late, which looks like isolation.
    const reason = this.loop.isBlocked ? "eventLoop" : this.evidence;
    this.damping.penalize(INCIDENT_PENALTIES[reason], reason, now);
    this.incidentAt = now;
    if (reason === "network") this.isolatedAt = now;
    this.evidence = undefined;
    this.#endSilence();
  }

  #addSilent(names: readonly string[], startedAt: Instant, now: Instant): void {
    // A probe that started before the last incident belongs to that incident, which is already
    // counted.
    if (startedAt <= this.incidentAt) return;
    const { silent, unreachable } = this;
    if (silent.size === 0) this.silentSince = startedAt;
    for (const name of names) if (silent.size < SILENT_MEMBERS) silent.add(name);
    const isIsolated = silent.size >= SILENT_MEMBERS || unreachable.size >= UNREACHABLE_MEMBERS;
    if (isIsolated && now - this.silentSince >= MIN_SILENCE_MS) this.evidence ??= "network";
  }

  #endSilence(): void {
    this.silent.clear();
    this.unreachable.clear();
  }
}

// Flap damping: each symptom adds to a penalty that decays exponentially. A node becomes degraded
// when the penalty exceeds one threshold, and recovers when the penalty has decayed below a lower
// threshold. See RFC 2439 and docs/protocols/degradation.md.

/** This threshold is above the penalty of any single incident. */
const SUPPRESS_PENALTY = 1400;
const REUSE_PENALTY = 500;
/** Limits the recovery to 2.6 half-lives after the last symptom. */
const CEILING_PENALTY = 3000;

class Damping {
  /** The symptom that crossed the threshold, or `undefined` while the node is healthy. */
  reason: DegradedReason | undefined;
  /** The time at which the node recovers, unless it has further symptoms. */
  deadline: Instant = NEVER;
  private penalty = 0;
  private penalizedAt = 0;
  readonly #meanLifeMs: number;

  constructor(halfLifeMs: number) {
    this.#meanLifeMs = halfLifeMs / Math.LN2;
  }

  penalize(penalty: number, reason: DegradedReason, now: Instant): void {
    const decay = this.penalty === 0 ? 0 : exp((this.penalizedAt - now) / this.#meanLifeMs);
    this.penalty = Math.min(this.penalty * decay + penalty, CEILING_PENALTY);
    this.penalizedAt = now;
    if (this.penalty > SUPPRESS_PENALTY) this.reason ??= reason;
    if (this.reason === undefined) return;
    this.deadline = later(now, Math.ceil(this.#meanLifeMs * ln(this.penalty / REUSE_PENALTY)));
  }

  handleTimeout(now: Instant): void {
    if (now < this.deadline) return;
    this.reason = undefined;
    this.deadline = NEVER;
  }
}

// `LoopSampler` estimates the fraction of time for which the event loop is blocked, from how late
// timers fire.
//
// The probe timer alone cannot show this, because it becomes synchronized with periodic work. With
// these intervals, each sample shifts by about a third of any common period from 100 ms to 1 s. See
// docs/protocols/degradation.md.

const IDLE_SAMPLE_MS = 11_337;
const WINDOW_SAMPLE_MS = 337;
/** A window lasts about ten seconds. */
const WINDOW_SAMPLES = 30;
/** This threshold is above the timer resolution of Windows, which is 15.6 ms. */
const LATE_SAMPLE_MS = 20;
const BLOCKED_SHARE = 0.25;

class LoopSampler {
  deadline: Instant = NEVER;
  /** The number of samples in the current window. A window begins when a timer fires late. */
  private samples = 0;
  private lateSamples = 0;
  private isMeasuring = false;
  private wasBlocked = false;

  /**
   * Whether the event loop was blocked in the previous window, or has been blocked so far in the
   * current window.
   */
  get isBlocked(): boolean {
    return this.wasBlocked || this.#hasManyLateSamples();
  }

  start(now: Instant): void {
    if (this.deadline === NEVER) this.deadline = later(now, IDLE_SAMPLE_MS);
  }

  /**
   * Returns `true` if a window in which the event loop was blocked has just ended. A pause of any
   * length falls into a single window. `lateMs` is how late the other membership timers have fired.
   */
  handleInput(lateMs: number, now: Instant): boolean {
    if (!this.isMeasuring && lateMs > LATE_SAMPLE_MS && this.deadline !== NEVER) {
      this.deadline = later(now, -lateMs);
    }
    if (now < this.deadline) return false;
    const overdueMs = now - this.deadline;
    if (overdueMs > LATE_SAMPLE_MS) {
      this.isMeasuring = true;
      this.lateSamples += Math.ceil((overdueMs - LATE_SAMPLE_MS) / WINDOW_SAMPLE_MS);
    }
    if (!this.isMeasuring) {
      this.deadline = later(this.deadline, IDLE_SAMPLE_MS);
      return false;
    }
    const due = 1 + Math.floor(overdueMs / WINDOW_SAMPLE_MS);
    this.samples += due;
    this.deadline = later(this.deadline, due * WINDOW_SAMPLE_MS);
    if (this.samples < WINDOW_SAMPLES) return false;
    this.wasBlocked = this.#hasManyLateSamples();
    this.isMeasuring = this.lateSamples > 1;
    this.samples = this.lateSamples = 0;
    return this.wasBlocked;
  }

  #hasManyLateSamples(): boolean {
    return this.lateSamples > 1 && this.lateSamples >= BLOCKED_SHARE * this.samples;
  }
}
