/**
 * The committed contents of a virtual database for one value of the option `cluster`, and the
 * statements that operate on them. Each method is one transaction.
 * @module
 */
import type {
  ArbiterRecord,
  DatabaseRow,
  DiscoveryQuery,
  RowKey,
  RowWrite,
  TickClaim,
  WriteOutcome,
} from "../../../hearsay/src/core/kernel/index.ts";

/** A row, with its position in the order of commits. */
export interface StoredRow {
  readonly row: DatabaseRow;
  readonly position: number;
}

/** The maximum number of ticks, and of rows, that one `cleanUp` removes. */
const CLEAN_UP_BATCH = 1000;

export class VirtualTables {
  /** The position of the latest row. */
  position = 0;
  /** The rows, in commit order. */
  #rows = new Map<string, StoredRow>();
  #records = new Map<string, ArbiterRecord>();
  #ticks = new Map<string, { readonly claimant: string; readonly expiresAt: number }>();
  /** The registered nodes, keyed by address. */
  #nodes = new Map<string, { readonly name: string; readonly expiresAt: number }>();

  get rowCount(): number {
    return this.#rows.size + this.#records.size + this.#ticks.size + this.#nodes.size;
  }

  /** Entries are immutable, so a copy can share them. */
  copy(): VirtualTables {
    const copy = new VirtualTables();
    copy.position = this.position;
    copy.#rows = new Map(this.#rows);
    copy.#records = new Map(this.#records);
    copy.#ticks = new Map(this.#ticks);
    copy.#nodes = new Map(this.#nodes);
    return copy;
  }

  row({ map, key }: RowKey): DatabaseRow | undefined {
    return this.#rows.get(idOf(map, key))?.row;
  }

  /**
   * @param beganMs the start time of the transaction. The stamp is derived from it, so rows may
   * commit out of stamp order
   */
  write(write: RowWrite, beganMs: number): WriteOutcome {
    const { map, key, writer, value, ttlMs, ifStamp } = write;
    const current = this.row(write);
    const previous = current?.stamp ?? 0;
    const stamp = write.stamp ?? Math.max(beganMs * 1000, previous + 1);
    if (stamp <= previous || (ifStamp ?? previous) !== previous) {
      return { isWritten: false, row: current };
    }
    const expiresAt = ttlMs === undefined || value === undefined ? undefined : beganMs + ttlMs;
    const row = { map, key, stamp, writer, value, expiresAt };
    this.#rows.delete(idOf(map, key));
    this.#rows.set(idOf(map, key), { row, position: ++this.position });
    return { isWritten: true, row };
  }

  load(map: string, after: string | undefined, limit: number): DatabaseRow[] {
    return Array.from(this.#rows.values(), ({ row }) => row)
      .filter((row) => row.map === map && (after === undefined || row.key > after))
      .sort((a, b) => (a.key < b.key ? -1 : 1))
      .slice(0, limit);
  }

  /** Returns the rows that were committed after a position, in commit order. */
  since(position: number): StoredRow[] {
    if (position >= this.position) return [];
    return [...this.#rows.values()].filter((stored) => stored.position > position);
  }

  /** Removes a batch of expired ticks and rows, and returns whether more remain to be removed. */
  cleanUp(keepMs: number, nowMs: number): boolean {
    const hasTicks = removeSome(this.#ticks, ({ expiresAt }) => expiresAt < nowMs);
    const hasRows = removeSome(this.#rows, ({ row }) => {
      const endedAt = row.value === undefined ? row.stamp / 1000 : (row.expiresAt ?? Infinity);
      return endedAt + keepMs < nowMs;
    });
    return hasTicks || hasRows;
  }

  claimTick({ ring, key, claimant, keepMs }: TickClaim, nowMs: number): boolean {
    const tick = this.#ticks.get(idOf(ring, key));
    if (tick !== undefined && tick.expiresAt >= nowMs) return tick.claimant === claimant;
    this.#ticks.set(idOf(ring, key), { claimant, expiresAt: nowMs + keepMs });
    return true;
  }

  record(name: string): ArbiterRecord | undefined {
    return this.#records.get(name);
  }

  swap(name: string, expected: string | undefined, next: ArbiterRecord): string | undefined {
    if (this.#records.get(name)?.version !== expected) return undefined;
    this.#records.set(name, next);
    return next.version;
  }

  /**
   * Registers a node, and returns the addresses of all entries. Expired entries are removed only if
   * `sweeps` is true.
   */
  register({ name, address, ttlMs }: DiscoveryQuery, nowMs: number, sweeps: boolean): string[] {
    this.#nodes.set(address, { name, expiresAt: nowMs + ttlMs });
    if (sweeps) removeSome(this.#nodes, ({ expiresAt }) => expiresAt < nowMs);
    return [...this.#nodes.keys()];
  }

  withdraw({ name, address }: DiscoveryQuery): void {
    if (this.#nodes.get(address)?.name === name) this.#nodes.delete(address);
  }
}

function idOf(first: string, second: string): string {
  return `${first.length}:${first}${second}`;
}

function removeSome<T>(table: Map<string, T>, isExpired: (entry: T) => boolean): boolean {
  const expired = [...table].filter(([, entry]) => isExpired(entry));
  for (const [id] of expired.slice(0, CLEAN_UP_BATCH)) table.delete(id);
  return expired.length > CLEAN_UP_BATCH;
}
