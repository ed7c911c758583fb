/**
 * The contract between an open map and the backend that stores its data. All backends except the
 * first are in coordination/.
 *
 *     GossipBackend      an in-memory CRDT, for sets, counters, and the maps of a node that has
 *                        requests disabled
 *     QuorumBackend      a GossipBackend with a leader that orders updates under the map's policy
 *     DatabaseBackend    a cache of rows in the database
 *     MigrationBackend   wraps a DatabaseBackend and the GossipBackend with the map's earlier data
 *
 * @module
 */
import type { CrdtLimits } from "../../crdt/index.ts";
import type { MapEvent, MapStore, KindNames } from "../protocol/index.ts";
import type { AskedWrite, PendingWrite } from "./map-writes.ts";
import type { CheckedWriteOptions, CloseOptions, CheckedUpdateOptions } from "./write-options.ts";
import type { ChangeValues } from "./value-change.ts";
import type { AbortOptions } from "../../../core/kernel/index.ts";
import type { RingPolicy } from "../../../runtime/options/policy-option.ts";

/** The options of `node.map` that choose and configure a backend. */
export interface BackendOptions {
  readonly policy?: RingPolicy | undefined;
  readonly durable?: boolean | undefined;
  readonly forwardUpdates?: boolean | undefined;
}

export type ChangedEntries = Pick<Extract<MapEvent, { type: "mapChanged" }>, "changes" | "isLocal">;

/** The callbacks with which a backend notifies its open map. */
export interface BackendListener {
  /** `from` is the node that has provided the copy. */
  ready(from?: string): void;
  failed(error: Error): void;
  changed(entries: ChangedEntries): void;
}

export interface MapBackend {
  /** Reads use either a store or a table. Both are `undefined` while the node is not running. */
  readonly store?: MapStore | undefined;
  readonly table?: MapTable | undefined;
  /** The names of the other live replicas. */
  readonly replicas: readonly string[];
  readonly isLoading: boolean;
  /** Whether a shutdown must hand the map's store over to another replica. */
  readonly needsHandOver: boolean;
  /** Whether the map is migrating to the database, or `undefined` if the backend never migrates. */
  readonly isMigrating?: boolean;
  readonly hasPolicy?: boolean;
  /** Whether the program has opened the map with the option `policy`, which may be "all". */
  readonly hasOwnPolicy?: boolean;
  /** Whether the program has not chosen what updates do in a partition. @default false */
  readonly lacksChoice?: boolean;
  open(listener: BackendListener, options: BackendOptions): void;
  /**
   * Called when the application opens the map again, possibly with more options.
   * @throws HearsayError `ERR_OPTION`
   */
  configure(options: BackendOptions): void;
  /**
   * Throws for a key that this backend cannot look up.
   * @throws HearsayError `ERR_OPTION`
   */
  checkLookupKey?(key: string, limits: CrdtLimits): void;
  /** Returns `undefined` if the write has already completed. */
  write(asked: AskedWrite, options: CheckedWriteOptions): PendingWrite | undefined;
  /** @throws HearsayError `ERR_STATE` if the node has requests disabled */
  updates(): KeyUpdates;
  /** Whether `table` may lack rows of the database. */
  readonly isPartial?: boolean;
  /**
   * Reads one page of rows from the database. Only the backends of durable maps have this method.
   */
  scan?(after: string | undefined): Promise<ScannedPage>;
  /**
   * Whether a quorum or the database stores each acknowledged update.
   * @throws HearsayError as `updates` does
   */
  isLinearizable(): boolean;
  /**
   * Called when the map's store has finished looking for a replica to copy, or cannot be opened.
   */
  storeOpened?(error?: Error): void;
  /** `remove` removes the map from the open maps, and returns the error for pending calls. */
  close(remove: () => Error, options: CloseOptions): Promise<void>;
  /**
   * Closes the map without a hand-over. A backend omits this method if it cannot determine that its
   * map is idle.
   */
  evict?(remove: () => Error, keepSnapshot: boolean): void;
}

/** The operations behind `add`, `latest` and `update` of one map. */
export interface KeyUpdates {
  add(key: string, amount: number, options: CheckedUpdateOptions): Promise<number>;
  read(key: string, options: CheckedUpdateOptions): Promise<Uint8Array[]>;
  update(key: string, change: ChangeValues, options: CheckedUpdateOptions): Promise<void>;
}

/** The checks with which backups and session stores verify that a replica is complete. */
export interface ReplicaChecks {
  /** Waits like `ready`, but rejects if an oversized value blocks the initial copy. */
  loaded(options?: AbortOptions): Promise<void>;
  /**
   * Waits until the map is ready for an import, and returns the replicas that were declared dead.
   * @param isStalled ends the wait for the initial copy of an in-memory map when it returns true
   */
  writable(isStalled?: () => boolean): Promise<readonly string[]>;
  /**
   * Resolves when this replica has every write that another replica or the database had at the time
   * of the call.
   * @param allowsMissing whether to skip the replicas that do not answer
   * @returns the skipped replicas whose names are known, or `undefined` if the copy is complete
   */
  complete(allowsMissing?: boolean): Promise<readonly string[] | undefined>;
  /**
   * Pulls the writes of one in-memory replica, or of all of them. Returns false if one of those
   * replicas has left in the meantime.
   */
  catchUp(replica?: string): Promise<boolean>;
  /**
   * While a durable map is migrating, returns the keys of its in-memory replica, which the database
   * may still lack.
   */
  migratingKeys(): string[];
}

/** The local rows of a map that a database stores. */
export interface MapTable extends Pick<MapStore, "size" | "values" | "keys"> {
  /** The estimated memory use of all rows. */
  readonly bytes: number;
  /** The number of tombstones. */
  readonly deleted: number;
  /** The part of `bytes` that the tombstones use. */
  readonly deletedBytes: number;
  /** @internal */
  sortedKeys(prefix: string, after: string | undefined): Iterable<string>;
  row(key: string): { readonly expiresAt: number | undefined } | undefined;
}

/** One page of a map's keys and values, in the database's order. */
export interface ScannedPage<V = Uint8Array> {
  readonly entries: readonly (readonly [key: string, value: V])[];
  /** The key after which the next page starts; `undefined` on the last page. */
  readonly next: string | undefined;
}

/** Chooses the backend of each map. */
export interface BackendFactory {
  /** @throws HearsayError `ERR_OPTION`, `ERR_STATE` if this node has no backend for the options */
  check(name: string, options: BackendOptions): void;
  /** Creates the backend for a name that is not open yet. */
  create(name: string, kind: KindNames, options: BackendOptions): MapBackend;
}
