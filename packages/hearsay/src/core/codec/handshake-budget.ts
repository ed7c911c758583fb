/**
 * Limits the key exchanges that unknown peers can cause. Only a member can create a handshake
 * offer, but anyone who has recorded an offer can replay it. Each answered offer is therefore
 * charged to its source address as a debt, until the dialer completes the handshake.
 * @module
 */
import { addressHost } from "../kernel/index.ts";
import type { Address } from "../kernel/index.ts";

/**
 * The maximum number of handshakes from one IP address that were answered but not completed.
 * Further handshakes are refused (`tooManyHandshakes`). The limit is twice the 500 nodes that a
 * test may run on one host.
 */
export const MAX_UNFINISHED_HANDSHAKES = 1024;

/**
 * The rate at which an IP address's count of unfinished handshakes decreases. Each handshake costs
 * about 0.3 ms.
 */
const FORGIVEN_PER_SECOND = 20;

/**
 * The maximum number of unknown IP addresses that have their own count of unfinished handshakes.
 * All further addresses share one count.
 */
const MAX_HANDSHAKE_SOURCES = 16;

/**
 * The maximum number of remembered IP addresses that have completed a handshake, and therefore
 * always have their own count of unfinished handshakes. Beyond the limit, the least recent address
 * is forgotten.
 */
const MAX_PROVEN_SOURCES = 1024;

interface Debt {
  count: number;
  at: number;
}

export class HandshakeBudget {
  readonly #debts = new Map<string, Debt>();
  /**
   * The addresses that have completed a handshake. Without this set, replays from many addresses
   * would exhaust a count that members have to share.
   */
  readonly #proven = new Set<string>();

  /**
   * Charges one handshake to its source. Returns a function that refunds the charge when the
   * handshake completes, or `undefined` if the source must be refused.
   */
  charge(from: Address, now: number): (() => void) | undefined {
    const debts = this.#debts;
    for (const [host, debt] of debts) {
      debt.count -= (Math.max(0, now - debt.at) * FORGIVEN_PER_SECOND) / 1000;
      debt.at = Math.max(debt.at, now);
      if (debt.count <= 0) debts.delete(host);
    }
    const host = addressHost(from);
    const hasOwn = debts.has(host) || this.#proven.has(host) || debts.size < MAX_HANDSHAKE_SOURCES;
    const source = hasOwn ? host : "";
    const debt = debts.get(source) ?? { count: 0, at: now };
    if (debt.count + 1 > MAX_UNFINISHED_HANDSHAKES) return undefined;
    debt.count++;
    debts.set(source, debt);
    return () => {
      debt.count--;
      this.#prove(host);
    };
  }

  #prove(host: string): void {
    const proven = this.#proven;
    proven.delete(host);
    proven.add(host);
    if (proven.size > MAX_PROVEN_SOURCES) proven.delete(proven.values().next().value as string);
  }
}
