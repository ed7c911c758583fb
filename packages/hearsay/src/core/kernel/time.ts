/**
 * Time for the state machines. The host passes the time in as a number, and a machine never reads a
 * clock.
 * @module
 */
import type { Brand } from "./brand.ts";

/**
 * A time in milliseconds on the host's monotonic clock. The origin is arbitrary, and unrelated to
 * the wall clock.
 */
export type Instant = Brand<number, "Instant">;

/** The deadline of a machine that has no timer. */
export const NEVER: Instant = Infinity as Instant;

/** The instant at which a host's monotonic clock shows `ms`. */
export function instant(ms: number): Instant {
  return ms as Instant;
}

/** Adds `ms` to an instant. Unlike `+`, it keeps the type `Instant`. */
export function later(from: Instant, ms: number): Instant {
  return (from + ms) as Instant;
}

/** The earlier of two instants. */
export function earlier(a: Instant, b: Instant): Instant {
  return a < b ? a : b;
}
