/**
 * Vivaldi: each node moves its coordinate until the distances match the round-trip times that it
 * measures.
 *
 * This implementation uses Serf's height, adjustments, gravity and constants, so that hearsay nodes
 * and Serf agents share one coordinate space.
 * @see Dabek et al. 2004; Ledlie et al. 2007
 * @module
 */
import type { Rng } from "../../../core/kernel/index.ts";
import {
  difference,
  DIMENSIONS,
  distance,
  MAX_ERROR,
  isValid,
  MIN_HEIGHT,
  magnitude,
  ORIGIN,
  rawDistance,
} from "./coordinate.ts";
import type { Coordinate } from "./coordinate.ts";

// These values come from Serf's `coordinate.DefaultConfig`: `VivaldiCE`, `VivaldiCC`,
// `AdjustmentWindowSize`, `LatencyFilterSize` and `GravityRho`.
const ERROR_GAIN = 0.25;
const FORCE_GAIN = 0.25;
const ADJUSTMENTS = 20;
const SAMPLES = 3;
const GRAVITY_S = 150;
/** Smaller values count as zero: Serf's `zeroThreshold`. */
const ZERO = 1e-6;
/**
 * The longest round-trip time that updates a coordinate, in seconds (Serf's `maxRTT`). Longer
 * measurements are ignored.
 */
const MAX_RTT_S = 10;

export class Vivaldi {
  coordinate: Coordinate = ORIGIN;
  /** A ring buffer of the latest adjustments, and the index of the next slot to write. */
  private adjustments: number[] = Array.from({ length: ADJUSTMENTS }, () => 0);
  private adjusted = 0;
  /** The last round-trip times of each member. */
  private readonly samples = new Map<string, readonly number[]>();

  /**
   * Updates the coordinate after a member with the coordinate `other` has answered in `rtt`
   * seconds.
   */
  update(name: string, other: Coordinate, rtt: number, rng: Rng): void {
    if (!(rtt >= 0 && rtt <= MAX_RTT_S)) return;
    const samples = [...(this.samples.get(name) ?? []), rtt].slice(-SAMPLES);
    this.samples.set(name, samples);
    const median = samples.toSorted((a, b) => a - b)[samples.length >> 1] as number;
    this.#approach(other, median, rng);
    this.#adjust(other, median);
    this.#gravitate(rng);
    if (!isValid(this.coordinate)) this.coordinate = ORIGIN;
  }

  forget(name: string): void {
    this.samples.delete(name);
  }

  #approach(other: Coordinate, rtt: number, rng: Rng): void {
    const { coordinate } = this;
    const expected = distance(coordinate, other);
    const measured = Math.max(rtt, ZERO);
    const relativeError = Math.abs(expected - measured) / measured;
    const total = Math.max(coordinate.error + other.error, ZERO);
    const weight = coordinate.error / total;
    const share = ERROR_GAIN * weight;
    const error = Math.min(share * relativeError + coordinate.error * (1 - share), MAX_ERROR);
    const force = FORCE_GAIN * weight * (measured - expected);
    this.coordinate = pushed({ ...coordinate, error }, force, other, rng);
  }

  #adjust(other: Coordinate, rtt: number): void {
    this.adjustments[this.adjusted] = rtt - rawDistance(this.coordinate, other);
    this.adjusted = (this.adjusted + 1) % ADJUSTMENTS;
    let sum = 0;
    for (const adjustment of this.adjustments) sum += adjustment;
    this.coordinate = { ...this.coordinate, adjustment: sum / (2 * ADJUSTMENTS) };
  }

  /** Keeps the coordinates of the whole cluster near the origin. */
  #gravitate(rng: Rng): void {
    const ratio = distance(ORIGIN, this.coordinate) / GRAVITY_S;
    this.coordinate = pushed(this.coordinate, -ratio * ratio, ORIGIN, rng);
  }
}

/** Returns `coordinate` moved away from `other` by `force` seconds. */
function pushed(coordinate: Coordinate, force: number, other: Coordinate, rng: Rng): Coordinate {
  const away = difference(coordinate.vec, other.vec);
  const apart = magnitude(away);
  const hasDirection = apart > ZERO;
  const unit = hasDirection ? away.map((value) => value / apart) : randomUnit(rng);
  const vec = coordinate.vec.map((value, i) => value + (unit[i] as number) * force);
  if (!hasDirection) return { ...coordinate, vec };
  const height = ((coordinate.height + other.height) * force) / apart + coordinate.height;
  return { ...coordinate, vec, height: Math.max(height, MIN_HEIGHT) };
}

function randomUnit(rng: Rng): number[] {
  const vec = Array.from({ length: DIMENSIONS }, () => rng.unit() - 0.5);
  const length = magnitude(vec);
  if (length > ZERO) return vec.map((value) => value / length);
  return vec.map((_, i) => (i === 0 ? 1 : 0));
}
