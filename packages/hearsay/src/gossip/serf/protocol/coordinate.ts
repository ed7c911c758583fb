/**
 * Network coordinates: points whose distance is the round-trip time between two members.
 *
 *     01 · { Vec: 8 numbers, Error, Adjustment, Height }       on each ack, in seconds
 *
 * @module
 */
import { float64, list, named, struct } from "../../../core/codec/index.ts";
import type { Field } from "../../../core/codec/index.ts";
import { decodeTyped, encodeTyped } from "./wire.ts";

/**
 * The number of dimensions: Serf's `Dimensionality`. Coordinates of another dimension are rejected.
 */
export const DIMENSIONS = 8;

/** The smallest and the initial height, in seconds: Serf's `HeightMin`. */
export const MIN_HEIGHT = 10e-6;

/** The largest and the initial error of a coordinate: Serf's `VivaldiErrorMax`. */
export const MAX_ERROR = 1.5;

/** The version byte of an encoded coordinate: Serf's `PingVersion`. */
const VERSION = 1;

/** A member's network coordinate, in seconds. */
export interface Coordinate {
  readonly vec: readonly number[];
  /** The member's estimate of the coordinate's error; lower is better. */
  readonly error: number;
  /** A correction for distances that the Euclidean model cannot express. */
  readonly adjustment: number;
  /** The latency between the member and the core of the network. */
  readonly height: number;
}

const COORDINATE: Field<Coordinate> = struct<Coordinate>({
  vec: named("Vec", list(float64(), DIMENSIONS)),
  error: named("Error", float64()),
  adjustment: named("Adjustment", float64()),
  height: named("Height", float64()),
});

/** The initial coordinate of every node. */
export const ORIGIN: Coordinate = {
  vec: Array.from({ length: DIMENSIONS }, () => 0),
  error: MAX_ERROR,
  adjustment: 0,
  height: MIN_HEIGHT,
};

export function encodeCoordinate(coordinate: Coordinate): Uint8Array {
  return encodeTyped(VERSION, COORDINATE, coordinate);
}

/**
 * Returns `undefined` if the payload is not a valid coordinate, such as a program's own ack
 * payload.
 */
export function decodeCoordinate(payload: Uint8Array): Coordinate | undefined {
  const coordinate = decodeTyped(VERSION, COORDINATE, payload);
  return coordinate && isValid(coordinate) ? coordinate : undefined;
}

export function isValid({ vec, error, adjustment, height }: Coordinate): boolean {
  return vec.length === DIMENSIONS && [...vec, error, adjustment, height].every(Number.isFinite);
}

/** The distance between two coordinates without their adjustments, in seconds. */
export function rawDistance(a: Coordinate, b: Coordinate): number {
  return magnitude(difference(a.vec, b.vec)) + a.height + b.height;
}

/** The round-trip time between two members, in seconds. */
export function distance(a: Coordinate, b: Coordinate): number {
  const raw = rawDistance(a, b);
  const adjusted = raw + a.adjustment + b.adjustment;
  // Truncate to whole nanoseconds, as Serf does.
  return Math.trunc((adjusted > 0 ? adjusted : raw) * 1e9) / 1e9;
}

export function difference(a: readonly number[], b: readonly number[]): number[] {
  return a.map((value, i) => value - (b[i] as number));
}

export function magnitude(vec: readonly number[]): number {
  let sum = 0;
  for (const value of vec) sum += value * value;
  return Math.sqrt(sum);
}
