/**
 * The contract of a database: the source of truth for discovery, leases, ticks and durable maps.
 * @see docs/database.md
 * @module
 */
import type { Arbiter } from "./arbiter.ts";
import type { Discovery } from "./discovery.ts";
import type { AbortOptions } from "./waiting.ts";

/** The value of the node option `database`, such as `postgres(pool)` of `hearsay/postgres`. */
export interface Database {
  /** Names it in messages, such as `PostgreSQL`. */
  readonly name: string;
  /** The services for one node. Nodes with different values of the option `cluster` share nothing. */
  connect(cluster: string | undefined): DatabaseServices;
}

/**
 * All calls are linearizable, and resolve only after their commit. A failed call rejects with the
 * code `ERR_DATABASE`; a write may then have happened, unless the error has `mayHaveRun: false`.
 * @advanced
 */
export interface DatabaseServices {
  readonly discovery: Discovery;
  readonly arbiter: Arbiter;
  readonly rows: RowStore;
  /**
   * Claims a tick for at least `keepMs`, and resolves with whether `claimant` has it. A call that
   * is repeated after a lost reply therefore gets the same answer.
   */
  claimTick(claim: TickClaim, options?: AbortOptions): Promise<boolean>;
}

/** A request to run a tick. @advanced */
export interface TickClaim {
  readonly ring: string;
  readonly key: string;
  /** Unique for each call of `ring.once`. */
  readonly claimant: string;
  readonly keepMs: number;
}

/** The rows of all durable maps of a cluster. @advanced */
export interface RowStore {
  /**
   * Commits writes of different keys in one transaction.
   * @returns for each write, the row that its key has afterwards
   */
  write(writes: readonly RowWrite[], options?: AbortOptions): Promise<RowAnswer<WriteOutcome>>;
  /** The current rows of these keys, without those that have none. */
  read(keys: readonly RowKey[], options?: AbortOptions): Promise<RowAnswer<DatabaseRow>>;
  /** Up to `limit` rows of a map, with deletions, in a fixed order, behind the key `after`. */
  load(
    map: string,
    after: string | undefined,
    limit: number,
    options?: AbortOptions,
  ): Promise<RowAnswer<DatabaseRow>>;
  /**
   * Rows of all maps that were committed since the call that returned `cursor`, in whatever order
   * their transactions began. A row may come twice. Without a cursor, it returns only a cursor.
   */
  changes(
    cursor: string | undefined,
    limit: number,
    options?: AbortOptions,
  ): Promise<DatabaseChanges>;
  /** Removes a bounded number of expired ticks, and of rows that were deleted or expired more than `keepMs` ago. */
  cleanUp(keepMs: number, options?: AbortOptions): Promise<void>;
}

/** The primary key of a row. @advanced */
export interface RowKey {
  readonly map: string;
  readonly key: string;
}

/** A committed write. @advanced */
export interface DatabaseRow extends RowKey {
  /** µs since 1970 by the database's clock, and above the previous stamp of this key. */
  readonly stamp: number;
  /** Unique for each write, so that its writer can recognize it after a lost reply. */
  readonly writer: string;
  /** `undefined` for a deletion. */
  readonly value: Uint8Array | undefined;
  /** Ms since 1970 by the database's clock; `undefined` if the value does not expire. */
  readonly expiresAt: number | undefined;
}

/** A write of one key. @advanced */
export interface RowWrite extends RowKey {
  readonly writer: string;
  /** `undefined` deletes the key. */
  readonly value: Uint8Array | undefined;
  readonly ttlMs: number | undefined;
  /** Compare-and-swap: the write happens only if the key has this stamp, or with 0 if it has no row. */
  readonly ifStamp?: number | undefined;
  /** An import: the row gets this stamp, and the write happens only if that is above the key's stamp. */
  readonly stamp?: number | undefined;
}

/** The result of one write. @advanced */
export interface WriteOutcome {
  readonly isWritten: boolean;
  /** The new row. If the write did not happen, the current row, or `undefined` if that is not known. */
  readonly row: DatabaseRow | undefined;
}

/** The result of a call of a `RowStore`. @advanced */
export interface RowAnswer<Item> {
  readonly items: readonly Item[];
  /** The database's clock, in ms since 1970. */
  readonly nowMs: number;
}

/** The result of `RowStore.changes`. @advanced */
export interface DatabaseChanges extends RowAnswer<DatabaseRow> {
  readonly cursor: string;
  /** Whether more rows are waiting behind the new cursor. */
  readonly hasMore: boolean;
  /** The cursor is from a history that the database no longer has, as after a restore from a backup. */
  readonly isRestored: boolean;
}
