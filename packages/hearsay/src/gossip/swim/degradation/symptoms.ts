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

/** A pause costs less, because it may also count as a blocked window. */
const INCIDENT_PENALTIES: Readonly<Record<DegradedReason, number>> = {
  network: 1000,
  eventLoop: 700,
};
const BLOCKED_WINDOW_PENALTY = 500;
/** For a missed ping of a node that is already degraded, and has a poor local health score. */
const RELAPSE_PENALTY = 500;
const POOR_HEALTH_SCORE = 2;
const HALF_LIFE_PROBES = 60;

// These times do not shrink with the probe interval, so that scheduling noise causes no incidents.
const MIN_PAUSE_MS = 1000;
const MIN_SILENCE_MS = 900;
const INCIDENT_GAP_MS = 5000;

/** With fewer, one sick member and one lost packet would look like isolation. */
const SILENT_MEMBERS = 3;
const UNREACHABLE_MEMBERS = 2;
/** This many direct acks in a row show that a later suspicion has another cause. */
const ACKS_TO_CLEAR = 8;
/** A member is pinged about once in each probe interval. */
const QUIET_PROBES = 6;
/** In a cluster of three, a healthy peer pings this node at least once in so many probe intervals. */
const UNHEARD_PROBES = 3;
/** Silent members that prove an isolation if no message has arrived for `UNHEARD_PROBES`. */
const UNHEARD_MEMBERS = 2;

export class Symptoms {
  private readonly damping: Damping;
  private readonly loop = new LoopSampler();
  /** Since the last direct ack or nack: the members that did not answer, and those whose probes failed. */
  private readonly silent = new LazySet<string>();
  private readonly unreachable = new LazySet<string>();
  private silentSince = 0;
  private acksInRow = 0;
  /** What would explain a suspicion of this node. */
  private evidence: DegradedReason | undefined;
  private incidentAt = -Infinity;
  private isolatedAt = -Infinity;
  private heardAt = 0;
  readonly #halfLifeMs: number;
  readonly #quietMs: number;
  readonly #unheardMs: number;

  constructor(probeIntervalMs: number) {
    this.#halfLifeMs = Math.max(MINUTE_MS, HALF_LIFE_PROBES * probeIntervalMs);
    this.#quietMs = Math.max(INCIDENT_GAP_MS, QUIET_PROBES * probeIntervalMs);
    this.#unheardMs = UNHEARD_PROBES * Math.max(MIN_SILENCE_MS, probeIntervalMs);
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

  /** Call it before each input, with the lateness of membership's timer. */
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
   * Another member was heard. The gap since the last message is evidence in two cases: a cluster of
   * three has too few peers for `SILENT_MEMBERS`, and after an isolation Lifeguard slows the probes
   * so much that they can miss the next isolation.
   */
  handleHeard(now: Instant): void {
    const gapMs = now - this.heardAt;
    const hasAsked = this.silent.size >= UNHEARD_MEMBERS && this.silentSince >= this.heardAt;
    const wasIsolated = this.heardAt - this.isolatedAt < this.#halfLifeMs;
    if ((hasAsked && gapMs >= this.#unheardMs) || (wasIsolated && gapMs >= this.#quietMs)) {
      this.evidence ??= "network";
      this.acksInRow = 0;
    }
    this.heardAt = now;
  }

  handleDirectAck(): void {
    this.#endSilence();
    if (this.evidence !== undefined && ++this.acksInRow >= ACKS_TO_CLEAR) this.evidence = undefined;
  }

  /** A relay has answered, so the target of the probe is at fault and not this node. */
  handleNack(): void {
    this.#endSilence();
  }

  /** The direct ping of a probe has timed out. */
  handleMiss(target: string, healthScore: number, startedAt: Instant, now: Instant): void {
    this.acksInRow = 0;
    if (this.reason === "network" && healthScore >= POOR_HEALTH_SCORE) {
      this.damping.penalize(RELAPSE_PENALTY, "network", now);
    }
    this.#addSilent([target], startedAt, now);
  }

  /** Neither the target of a probe nor any relay has answered. */
  handleSilence(target: string, relays: readonly string[], startedAt: Instant, now: Instant): void {
    if (startedAt > this.incidentAt && this.unreachable.size < UNREACHABLE_MEMBERS) {
      this.unreachable.add(target);
    }
    this.#addSilent(relays, startedAt, now);
  }

  /** This node has refuted that it is suspect or dead. */
  handleRefutation(now: Instant): void {
    this.handleHeard(now);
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
    // That probe belongs to an incident that was already counted.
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

// Flap damping: each symptom adds to a penalty that decays exponentially. A node is degraded from
// when the penalty exceeds one threshold until it has decayed below a lower one.
// See RFC 2439; docs/protocols/degradation.md

/** Above the penalty of any single incident. */
const SUPPRESS_PENALTY = 1400;
const REUSE_PENALTY = 500;
/** Limits the recovery to 2.6 half-lives after the last symptom. */
const CEILING_PENALTY = 3000;

class Damping {
  /** The symptom that crossed the threshold, or `undefined` while the node is healthy. */
  reason: DegradedReason | undefined;
  /** When the node recovers, unless it has further symptoms. */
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

// Estimates the share of time for which the event loop is blocked, from the lateness of timers.
//
// The probe timer alone cannot show this, because it falls into step with periodic work. The
// intervals here advance by about a third of each common period, from 100 ms to 1 s.
// See docs/protocols/degradation.md

const IDLE_SAMPLE_MS = 11_337;
const WINDOW_SAMPLE_MS = 337;
/** About ten seconds. */
const WINDOW_SAMPLES = 30;
/** Above the timer resolution of Windows, which is 15.6 ms. */
const LATE_SAMPLE_MS = 20;
const BLOCKED_SHARE = 0.25;

class LoopSampler {
  deadline: Instant = NEVER;
  /** The samples of the current window, which begins with a late timer. */
  private samples = 0;
  private lateSamples = 0;
  private isMeasuring = false;
  private wasBlocked = false;

  /** Whether the loop was blocked in the previous window, or is in the current one so far. */
  get isBlocked(): boolean {
    return this.wasBlocked || this.#hasManyLateSamples();
  }

  start(now: Instant): void {
    if (this.deadline === NEVER) this.deadline = later(now, IDLE_SAMPLE_MS);
  }

  /**
   * Returns whether a window has ended in which the loop was blocked. A pause of any length falls
   * into one window. `lateMs` is the lateness of membership's other timers.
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
