/**
 * The contract between an open map and the mechanism that keeps its data.
 *
 *     GossipBackend       a replicated store: sets, counters, and the maps of a node without requests
 *     QuorumBackend       the same, with a leader that orders updates under the map's policy
 *     DatabaseBackend     a cache of rows in the database
 *     MigrationBackend    wraps a DatabaseBackend, and the GossipBackend that has the map's earlier data
 *
 * @module
 */
import type { CrdtLimits } from "../../crdt/index.ts";
import type { DurableTable, ScannedPage } from "../../../coordination/database/protocol/index.ts";
import type { MapEvent, MapStore } from "../protocol/index.ts";
import type { ResolvedRingOptions } from "../../../coordination/agreement/api/ring-options.ts";
import type { AskedWrite, PendingWrite } from "./map-writes.ts";
import type { KeyUpdates } from "../../../coordination/updates/api/own-updates.ts";
import type { CheckedWriteOptions, CloseOptions } from "./write-options.ts";

/** The options of `node.map` that choose and configure a backend. */
export interface BackendOptions {
  readonly policy?: ResolvedRingOptions | undefined;
  readonly durable?: boolean | undefined;
  readonly forwardUpdates?: boolean | undefined;
}

export type ChangedEntries = Pick<Extract<MapEvent, { type: "mapChanged" }>, "changes" | "isLocal">;

/** The open map that a backend serves. */
export interface BackendListener {
  /** `from` is the node that has provided the copy. */
  ready(from?: string): void;
  failed(error: Error): void;
  changed(entries: ChangedEntries): void;
}

export interface MapBackend {
  /** Reads use either a store or a table. Both are `undefined` while the node does not run. */
  readonly store?: MapStore | undefined;
  readonly table?: DurableTable | undefined;
  /** The names of the other live replicas. */
  readonly replicas: readonly string[];
  readonly isLoading: boolean;
  /** Whether a shutdown must hand the map's store over to another replica. */
  readonly needsHandOver: boolean;
  /** `undefined` if the backend never migrates. */
  readonly isMigrating?: boolean;
  readonly hasPolicy?: boolean;
  open(listener: BackendListener, options: BackendOptions): void;
  /**
   * The program opens the map again, possibly with further options.
   * @throws HearsayError `ERR_OPTION`
   */
  configure(options: BackendOptions): void;
  /**
   * Rejects the keys that this backend cannot look up.
   * @throws HearsayError `ERR_OPTION`
   */
  checkLookupKey?(key: string, limits: CrdtLimits): void;
  /** Returns a promise if there is something to wait for. */
  write(asked: AskedWrite, options: CheckedWriteOptions): PendingWrite | undefined;
  /** @throws HearsayError `ERR_STATE` if the node has no requests */
  updates(): KeyUpdates;
  /** Whether `table` may lack rows of the database. */
  readonly isPartial?: boolean;
  /** Absent if no database has the map. */
  scan?(after: string | undefined): Promise<ScannedPage>;
  /** @throws HearsayError as `updates` does */
  isLinearizable(): boolean;
  /** The replicated store of this name has ended its search, or cannot be opened. */
  storeOpened?(error?: Error): void;
  /** `remove` takes the map from the program, and returns the error for calls that still wait. */
  close(remove: () => Error, options: CloseOptions): Promise<void>;
  /** Closes without a hand-over. Absent if the backend cannot tell that its map is idle. */
  evict?(remove: () => Error, keepSnapshot: boolean): void;
}
