/**
 * The contract of a database: the source of truth for discovery, leases, ticks and durable maps.
 * @see docs/postgres.md
 * @module
 */
import type { Arbiter } from "./arbiter.ts";
import type { Discovery } from "./discovery.ts";
import type { AbortOptions } from "./waiting.ts";

/** The value of the node option `database`, such as `postgres(pool)` of `hearsay/postgres`. */
export interface Database {
  /** The name of the database in error messages, such as `PostgreSQL`. */
  readonly name: string;
  /**
   * Returns the services for one node. Nodes with different values of the option `cluster` share
   * nothing.
   */
  connect(cluster: string | undefined): DatabaseServices;
}

/**
 * The services of a database. All calls are linearizable, and resolve only after their commit. A
 * failed call rejects with the code `ERR_DATABASE`. A failed write may still have committed, unless
 * the error has `mayHaveRun: false`. @advanced
 */
export interface DatabaseServices {
  readonly discovery: Discovery;
  readonly arbiter: Arbiter;
  readonly rows: RowStore;
  /**
   * The location of the rows and ticks in the database. Members that use a different location are
   * reported.
   * @internal
   */
  readonly schema?: string;
  /**
   * Resolves with a configuration error that no other call would reveal, if there is one. A node
   * calls this method when it starts.
   * @internal
   */
  findMistake?(options: AbortOptions): Promise<Error | undefined>;
  /**
   * Claims a tick for at least `keepMs`, and resolves with whether `claimant` holds the claim. A
   * call that is repeated after a lost reply therefore gets the same answer.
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
   * Commits writes to different keys in one transaction.
   * @returns for each write, the row that its key has afterwards
   */
  write(writes: readonly RowWrite[], options?: AbortOptions): Promise<RowAnswer<WriteOutcome>>;
  /** Returns the current rows of these keys, and omits keys that have no row. */
  read(keys: readonly RowKey[], options?: AbortOptions): Promise<RowAnswer<DatabaseRow>>;
  /**
   * Returns up to `limit` rows of a map, including deletions, in a fixed order, starting after the
   * key `after`.
   */
  load(
    map: string,
    after: string | undefined,
    limit: number,
    options?: AbortOptions,
  ): Promise<RowAnswer<DatabaseRow>>;
  /**
   * Returns the rows of all maps that were committed since the call that returned `cursor`,
   * regardless of the order in which their transactions began. A row may be returned twice. Without
   * a cursor, returns only a new cursor.
   */
  changes(
    cursor: string | undefined,
    limit: number,
    options?: AbortOptions,
  ): Promise<DatabaseChanges>;
  /**
   * Like `changes`, with the same cursors, but without the values. If a store has this method,
   * nodes poll with it, and `read` only the rows that they lack. In the built-in stores it is not
   * enumerable, so that a wrapper such as `{ ...rows, changes }` still gets all polls.
   */
  changedKeys?(
    cursor: string | undefined,
    limit: number,
    options?: AbortOptions,
  ): Promise<DatabaseChanges<ChangedKey>>;
  /**
   * Removes a bounded number of expired ticks, and of rows that were deleted or expired more than
   * `keepMs` ago. If more remain, call `onBacklog` before you resolve, and the node repeats the
   * call soon.
   */
  cleanUp(
    keepMs: number,
    options?: AbortOptions & { readonly onBacklog?: () => void },
  ): Promise<void>;
}

/** Returns the store with a `changedKeys` that is not enumerable. */
export function withChangedKeys({ changedKeys, ...rows }: Required<RowStore>): RowStore {
  return Object.defineProperty(rows, "changedKeys", {
    value: changedKeys,
    writable: true,
    configurable: true,
  });
}

/** The primary key of a row. @advanced */
export interface RowKey {
  readonly map: string;
  readonly key: string;
}

/** A committed write. @advanced */
export interface DatabaseRow extends RowKey {
  /**
   * The write time in microseconds since 1970 on the database's clock. It is always greater than
   * the key's previous stamp.
   */
  readonly stamp: number;
  /** A unique ID of the write, by which the writer can recognize the write after a lost reply. */
  readonly writer: string;
  /** `undefined` for a deletion. */
  readonly value: Uint8Array | undefined;
  /**
   * The expiry time in milliseconds since 1970 on the database's clock, or `undefined` if the value
   * does not expire.
   */
  readonly expiresAt: number | undefined;
}

/** A committed write, without its value. @advanced */
export interface ChangedKey extends RowKey {
  readonly stamp: number;
  /** The approximate size of the row, by which nodes limit their reads. */
  readonly bytes: number;
}

/** A write of one key. @advanced */
export interface RowWrite extends RowKey {
  readonly writer: string;
  /** `undefined` deletes the key. */
  readonly value: Uint8Array | undefined;
  readonly ttlMs: number | undefined;
  /**
   * Compare-and-swap: the write happens only if the key has this stamp. 0 requires that the key has
   * no row.
   */
  readonly ifStamp?: number | undefined;
  /**
   * Imports a row with this stamp. The write happens only if this stamp is greater than the key's
   * current stamp.
   */
  readonly stamp?: number | undefined;
}

/** The result of one write. @advanced */
export interface WriteOutcome {
  readonly isWritten: boolean;
  /**
   * The new row. If the write did not happen, this is the current row, or `undefined` if the
   * current row is unknown.
   */
  readonly row: DatabaseRow | undefined;
}

/** The result of a call of a `RowStore`. @advanced */
export interface RowAnswer<Item> {
  readonly items: readonly Item[];
  /** The time on the database's clock, in milliseconds since 1970. */
  readonly nowMs: number;
}

/** The result of `RowStore.changes` and `RowStore.changedKeys`. @advanced */
export interface DatabaseChanges<Item = DatabaseRow> extends RowAnswer<Item> {
  readonly cursor: string;
  /** Whether more rows are available after the new cursor. */
  readonly hasMore: boolean;
  /**
   * Whether the cursor belongs to a history that the database no longer has, for example after a
   * restore from a backup.
   */
  readonly isRestored: boolean;
}
