/**
 * Records recent problems that counters alone do not show: refused senders, and pauses of the
 * process.
 *
 * Both lists are bounded.
 * @module
 */
import { LazyMap, splitHostPort, MINUTE_MS } from "../../core/kernel/index.ts";
import type { Address, Instant } from "../../core/kernel/index.ts";

/**
 * The number of refusals that a node remembers, one per source and reason. Beyond the limit, the
 * oldest refusal is removed. The limit equals the number of members that `examine` tests.
 */
const MAX_REFUSALS = 64;
/**
 * The number of pauses of the process that a node remembers. Beyond the limit, an old or short
 * pause is removed, but never the longest pause of the last ten minutes.
 */
export const MAX_PAUSES = 64;
/**
 * The number of source ports that a node remembers for one refused host. Beyond the limit, the
 * oldest port is removed. The limit is large enough that the random ports of a few joins do not
 * displace a member's port.
 */
const MAX_PORTS = 16;

/**
 * A timer delay of at least this length counts as a pause. Shorter delays do not, because the
 * timers of a busy process fire a few milliseconds late.
 */
export const PAUSE_MS = 100;

interface Refusal {
  readonly reason: string;
  readonly from: string;
  ports: readonly number[];
  count: number;
  at: Instant;
}

export class RecentTroubles {
  /** The refusals, keyed by reason and host, from the oldest to the most recent. */
  readonly #refusals = new LazyMap<string, Refusal>();
  readonly #pauses: { readonly ms: number; readonly at: Instant }[] = [];

  /**
   * Records that data from this address was refused. Entries are kept per host, because the source
   * port of an accepted stream is random.
   */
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

  /** Records that a timer fired `ms` late. */
  wokeLate(ms: number, now: Instant): void {
    if (ms < PAUSE_MS) return;
    this.#pauses.push({ ms, at: now });
    if (this.#pauses.length > MAX_PAUSES) this.#pauses.splice(this.#expendable(now), 1);
  }

  /**
   * Returns the index of the pause to forget. A pause can be dropped if it is old, or if a later
   * pause is at least as long, because it can never again be the longest.
   */
  #expendable(now: Instant): number {
    const index = this.#pauses.findIndex(({ ms, at }, i, all) => {
      return now - at > RECENT_MS || all.some((later, j) => j > i && later.ms >= ms);
    });
    // If no pause qualifies, each is shorter than the one before, so keep the longest pauses and
    // the latest one.
    return index >= 0 ? index : this.#pauses.length - 2;
  }

  /**
   * Returns when the process last resumed after a pause of at least `ms`, or `undefined` if no such
   * pause is remembered.
   */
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

/** How long an observation counts as recent. It gives an operator time to react to an alert. */
export const RECENT_MS: number = 10 * MINUTE_MS;

export interface ReportedRefusal {
  /** Why the traffic was refused, as in `stats().envelopeDrops`. */
  readonly reason: string;
  /** The sender's IP address. */
  readonly from: string;
  /** The most recent source ports of that host. */
  readonly ports?: readonly number[] | undefined;
  readonly count: number;
  /** The time since the latest refusal. */
  readonly agoMs: number;
}

export interface ReportedPause {
  readonly ms: number;
  readonly agoMs: number;
}
