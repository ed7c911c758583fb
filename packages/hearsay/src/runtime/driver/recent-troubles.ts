/**
 * Recent troubles that counters alone do not show: refused senders, and pauses of the process.
 *
 * Both lists have a limit.
 * @module
 */
import { LazyMap, splitHostPort, MINUTE_MS } from "../../core/kernel/index.ts";
import type { Address, Instant } from "../../core/kernel/index.ts";

/**
 * Remembered refusals, by source and reason. Beyond the limit, the oldest refusal is removed. The
 * limit equals the number of members that `examine` tests.
 */
const MAX_REFUSALS = 64;
/**
 * Remembered pauses of the process. Beyond the limit, an old or short pause is removed, and never
 * the longest of the last ten minutes.
 */
export const MAX_PAUSES = 64;
/**
 * Remembered source ports of one refused host. Beyond the limit, the oldest port is removed. The
 * limit is large enough that the random ports of a few joins do not displace a member's port.
 */
const MAX_PORTS = 16;

/** A wake-up that is later than this is a pause: timers of a busy process fire some ms late. */
export const PAUSE_MS = 100;

interface Refusal {
  readonly reason: string;
  readonly from: string;
  ports: readonly number[];
  count: number;
  at: Instant;
}

export class RecentTroubles {
  /** By reason and host, the latest last. */
  readonly #refusals = new LazyMap<string, Refusal>();
  readonly #pauses: { readonly ms: number; readonly at: Instant }[] = [];

  /** Data from this address was refused. The port of an accepted stream is random, so entries are by host. */
  refused(reason: string, address: Address, now: Instant): void {
    const { host: from = address, port = 0 } = splitHostPort(address) ?? {};
    const key = `${reason} ${from}`;
    const known = this.#refusals.get(key) ?? { reason, from, ports: [], count: 0, at: now };
    known.ports = [...known.ports.filter((one) => one !== port), port].slice(-MAX_PORTS);
    known.count++;
    known.at = now;
    this.#refusals.delete(key);
    this.#refusals.set(key, known);
    if (this.#refusals.size <= MAX_REFUSALS) return;
    for (const oldest of this.#refusals.keys()) {
      this.#refusals.delete(oldest);
      return;
    }
  }

  /** The process wakes up later than it wanted to. */
  wokeLate(ms: number, now: Instant): void {
    if (ms < PAUSE_MS) return;
    this.#pauses.push({ ms, at: now });
    if (this.#pauses.length > MAX_PAUSES) this.#pauses.splice(this.#expendable(now), 1);
  }

  /** The index of the pause to forget. A pause that a later one equals or exceeds can never again be the worst. */
  #expendable(now: Instant): number {
    const index = this.#pauses.findIndex(({ ms, at }, i, all) => {
      return now - at > RECENT_MS || all.some((later, j) => j > i && later.ms >= ms);
    });
    // Otherwise each pause is shorter than the one before: keep the longest ones and the latest.
    return index >= 0 ? index : this.#pauses.length - 2;
  }

  /** When the process last woke up from a pause of at least `ms`; `undefined` if it has not lately. */
  wokenAt(ms: number): Instant | undefined {
    return this.#pauses.findLast((pause) => pause.ms >= ms)?.at;
  }

  refusals(now: Instant): readonly ReportedRefusal[] {
    return Array.from(this.#refusals.values(), ({ at, ...facts }) => ({
      ...facts,
      agoMs: now - at,
    }));
  }

  pauses(now: Instant): readonly ReportedPause[] {
    return this.#pauses.map(({ ms, at }) => ({ ms, agoMs: now - at }));
  }
}

/** Older observations do not count. Time for an operator to react to an alert. */
export const RECENT_MS: number = 10 * MINUTE_MS;

export interface ReportedRefusal {
  /** Why the traffic was refused, as in `stats().envelopeDrops`. */
  readonly reason: string;
  /** The sender's IP address. */
  readonly from: string;
  /** The most recent source ports of that host. */
  readonly ports?: readonly number[] | undefined;
  readonly count: number;
  /** Time since the latest refusal. */
  readonly agoMs: number;
}

export interface ReportedPause {
  readonly ms: number;
  readonly agoMs: number;
}
