/**
 * The phi accrual failure detector. It outputs a suspicion level instead of a verdict, based on the
 * intervals between a member's earlier heartbeats.
 *
 *     φ(silence) = −log10 P(the interval until the next heartbeat exceeds the silence)
 *
 *     threshold of φ         1         2          3           8
 *     false-positive rate    1 in 10   1 in 100   1 in 1000   1 in 100,000,000
 *
 * There are two models of the intervals:
 *
 * - `normal`: the intervals are normally distributed around their mean. This is the paper's model,
 *   for heartbeats that are sent at regular intervals.
 * - `exponential`: φ = silence / mean · log10 e. This is Cassandra's model, for random arrivals
 *   such as gossip.
 *
 * The false-positive rates hold only if the intervals follow the model. The tail of the normal
 * distribution is far too thin for gossiped heartbeats, whose longest silence in an hour is ten
 * times the mean.
 * @see Hayashibara, Défago, Yared, Katayama 2004, section 3; Cassandra's gms.FailureDetector
 * @module
 */
import { restoreState, saveState } from "../../core/kernel/index.ts";
import type { Instant, Saved } from "../../core/kernel/index.ts";
import { ArrivalWindow } from "./arrival-window.ts";
import { normalTail } from "./normal-tail.ts";
import { resolvePhiConfig } from "./phi-config.ts";
import type { PhiConfig } from "./phi-config.ts";
import type { SilenceDetector } from "./silence-detector.ts";

/** Returns φ after the given silence, in the normal model. The deviation must not be 0. */
export function normalPhi(silenceMs: number, meanMs: number, deviationMs: number): number {
  return normalTail((silenceMs - meanMs) / deviationMs);
}

/** Returns the silence in milliseconds after which φ reaches `phi`, in the normal model. */
export function normalSilence(phi: number, meanMs: number, deviationMs: number): number {
  let [low, high] = [MIN_DEVIATIONS, MAX_DEVIATIONS];
  for (let i = 0; i < HALVINGS; i++) {
    const middle = (low + high) / 2;
    if (normalTail(middle) < phi) low = middle;
    else high = middle;
  }
  return meanMs + high * deviationMs;
}

/** Returns the silence in milliseconds after which φ reaches `phi`, in the exponential model. */
export function exponentialSilence(phi: number, meanMs: number): number {
  return phi * Math.LN10 * meanMs;
}

/** Returns φ after the given silence, in the exponential model. */
export function exponentialPhi(silenceMs: number, meanMs: number): number {
  return silenceMs / meanMs / Math.LN10;
}

interface Peer {
  readonly intervals: ArrivalWindow;
  receivedAt: Instant;
}

/** The statistics of a peer's heartbeat intervals. */
export interface PhiStatistics {
  readonly intervals: number;
  readonly meanMs: number;
  readonly deviationMs: number;
}

/**
 * Intervals up to this φ are always recorded without a cap, because otherwise a low threshold would
 * shorten the mean. The value equals the default threshold.
 */
const LEARNT_PHI = 8;
/** The lower end of the search for a threshold, in deviations from the mean. φ is about 0 there. */
const MIN_DEVIATIONS = -10;
/**
 * The upper end of the search for a threshold, in deviations from the mean. φ is above 2000 there,
 * beyond every threshold.
 */
const MAX_DEVIATIONS = 100;
/** The number of bisection steps, which exceeds the 53 bits of precision of a double. */
const HALVINGS = 64;
/**
 * A new window is seeded with two intervals that differ from the initial interval by this fraction,
 * which gives the window an initial deviation.
 */
const INITIAL_SPREAD = 0.25;

/** A phi accrual detector for any kind of arrivals. Its suspicion level is φ. */
export class PhiDetector implements SilenceDetector {
  readonly #config: PhiConfig;
  private readonly peers = new Map<string, Peer>();
  /**
   * The φ of the longest interval that is recorded without a cap. `#deviations` is the distance of
   * that interval from the mean, in standard deviations.
   */
  readonly #learntPhi: number;
  readonly #deviations: number;

  /** @throws HearsayError `ERR_OPTION` */
  constructor(config?: Partial<PhiConfig>) {
    this.#config = resolvePhiConfig(config);
    this.#learntPhi = Math.max(this.limit, LEARNT_PHI);
    this.#deviations = normalSilence(this.#learntPhi, 0, 1);
  }

  get limit(): number {
    return this.#config.threshold;
  }

  watch(name: string, now: Instant): void {
    const { windowSize, initialIntervalMs } = this.#config;
    const intervals = new ArrivalWindow(windowSize);
    intervals.add((1 - INITIAL_SPREAD) * initialIntervalMs);
    intervals.add((1 + INITIAL_SPREAD) * initialIntervalMs);
    this.peers.set(name, { intervals, receivedAt: now });
  }

  heard(name: string, now: Instant): void {
    const peer = this.peers.get(name);
    if (peer === undefined) return;
    const silenceMs = now - peer.receivedAt;
    // Heartbeats at the same instant count as one. Long intervals are capped, so that an outage of
    // an hour does not delay the next detection.
    if (silenceMs > 0) peer.intervals.add(Math.min(silenceMs, this.#longestMs(peer)));
    peer.receivedAt = now;
  }

  /** Stops watching a member. */
  forget(name: string): void {
    this.peers.delete(name);
  }

  /** Returns φ, which measures how likely it is that the member is dead. */
  level(name: string, now: Instant): number {
    const peer = this.peers.get(name);
    if (peer === undefined) return 0;
    const silenceMs = Math.max(0, now - peer.receivedAt);
    const { mean, deviation } = peer.intervals;
    return this.#config.model === "exponential"
      ? exponentialPhi(silenceMs, mean)
      : normalPhi(silenceMs, mean, this.#atLeast(deviation));
  }

  /**
   * Returns the statistics of a member's heartbeat intervals, or `undefined` if the member is not
   * watched.
   */
  statistics(name: string): PhiStatistics | undefined {
    const peer = this.peers.get(name);
    if (peer === undefined) return undefined;
    const { count, mean, deviation } = peer.intervals;
    return { intervals: count, meanMs: mean, deviationMs: deviation };
  }

  /** Returns the state as plain data. */
  save(): Saved {
    return saveState(this);
  }

  /** Restores a saved state into a new object with the same options. */
  restore(saved: Saved): void {
    restoreState(this, saved);
  }

  /** Returns the cap on a recorded interval. */
  #longestMs({ intervals: { mean, deviation } }: Peer): number {
    return this.#config.model === "exponential"
      ? exponentialSilence(this.#learntPhi, mean)
      : mean + this.#deviations * this.#atLeast(deviation);
  }

  #atLeast(deviation: number): number {
    return Math.max(deviation, this.#config.leastDeviationMs);
  }
}
