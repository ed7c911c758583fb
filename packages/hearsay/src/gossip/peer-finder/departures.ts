/**
 * Records of the processes that are known to have closed gracefully. Nodes pass these records on in
 * inquiries, because a closing node cannot notify every node that remembers it.
 * @module
 */
import { HASHER, later, nameWithoutProcessId, RESPONSE_MS } from "../../core/kernel/index.ts";
import type { Address, Instant } from "../../core/kernel/index.ts";
import type { PeerEntry } from "../overlay/index.ts";

/**
 * The record of a closed process. Its address, name and process id are hashed, so that many records
 * fit into an inquiry.
 */
export interface Departure {
  readonly address: number;
  readonly name: number;
  readonly run: number;
  readonly ageMs: number;
}

interface Closed extends Departure {
  readonly at: Instant;
}

/**
 * The maximum number of closed processes, and senders of messages, that a gossip node remembers.
 * Beyond the limit, the oldest entry is forgotten.
 */
const MAX_DEPARTURES = 512;
/** A process may still send messages for this long after it has announced its departure. */
const LINGER_MS = RESPONSE_MS;

export function hashOf(text: string): number {
  return HASHER.begin(0).text(text).low >>> 0;
}

/** Whether a later process can have the same name. */
export function canReturn(name: string): boolean {
  return nameWithoutProcessId(name) === name;
}

export class Departures {
  /** The records by process id, ordered from the oldest to the newest. */
  readonly #closed = new Map<number, Closed>();
  readonly #receivedAt = new Map<Address, Instant>();
  /**
   * The process that has last identified itself at each address from which a message was received.
   */
  readonly #processIds = new Map<Address, number>();

  has(run: number): boolean {
    return this.#closed.has(run);
  }

  /** Adds records, and returns whether any of them was new. */
  add(departures: readonly Departure[], now: Instant): boolean {
    const added = departures.filter(({ run }) => run !== 0 && !this.has(run));
    for (const one of added.toReversed())
      this.#closed.set(one.run, { ...one, at: later(now, -one.ageMs) });
    return added.length > 0;
  }

  onSignOfLife(address: Address, now: Instant, run?: number): void {
    this.#receivedAt.set(address, now);
    if (run !== undefined) this.#processIds.set(address, run);
  }

  /**
   * Returns the time at which this peer closed or, without a name, at which any node at the address
   * closed. Returns `undefined` if there is no record, or if a later process has appeared at the
   * address.
   */
  closedAt({
    address,
    name,
  }: Pick<PeerEntry, "address"> & { readonly name?: string }): number | undefined {
    if (this.#closed.size === 0) return undefined;
    const [addressHash, nameHash] = [
      hashOf(address),
      name === undefined ? undefined : hashOf(name),
    ];
    let at = -Infinity;
    for (const one of this.#closed.values()) {
      if (one.address === addressHash && one.name === (nameHash ?? one.name))
        at = Math.max(at, one.at);
    }
    if (at === -Infinity) return undefined;
    if (name !== undefined && !canReturn(name)) return at;
    const run = this.#processIds.get(address);
    // The age of a record does not include its time in transit, so if the order is uncertain, a
    // sign of life from another process overrides the record.
    const margin = run === undefined || this.has(run) ? LINGER_MS : -LINGER_MS;
    return (this.#receivedAt.get(address) ?? -Infinity) > at + margin ? undefined : at;
  }

  /**
   * Returns up to `count` records: first the record of this node's own process, then the records of
   * the preferred addresses, and then the most recent records.
   */
  latest(
    count: number,
    preferred: () => readonly Address[],
    now: Instant,
    ownProcessId = 0,
  ): Departure[] {
    const all = [...this.#closed.values()].reverse();
    const hashes = new Set(all.length > count ? preferred().map(hashOf) : []);
    return [
      ...new Set([
        ...all.filter(({ run }) => run === ownProcessId),
        ...all.filter(({ address }) => hashes.delete(address)),
        ...all,
      ]),
    ]
      .slice(0, count)
      .map(({ address, name, run, at }) => ({ address, name, run, ageMs: Math.ceil(now - at) }));
  }

  /**
   * Enforces `MAX_DEPARTURES`, but keeps the latest evidence about the addresses that are in use.
   */
  trim(inUse: () => readonly Address[], now: Instant): void {
    if (Math.max(this.#closed.size, this.#receivedAt.size) <= MAX_DEPARTURES) return;
    const kept = new Set(this.latest(MAX_DEPARTURES / 2, inUse, now).map(({ run }) => run));
    const used = new Set(inUse());
    const forgotten = new Set<number>();
    for (const address of this.#receivedAt.keys()) {
      if (used.has(address)) continue;
      // Forget the outdated record together with the sign of life, because the record would
      // otherwise apply again.
      if (this.closedAt({ address }) === undefined) forgotten.add(hashOf(address));
      this.#receivedAt.delete(address);
      this.#processIds.delete(address);
    }
    for (const [run, { address }] of this.#closed) {
      if (!kept.has(run) || forgotten.has(address)) this.#closed.delete(run);
    }
  }
}
