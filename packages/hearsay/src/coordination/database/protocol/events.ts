/**
 * Commands and events of durable maps.
 * @module
 */
import type { ErrorCode, RowKey, RowWrite } from "../../../core/kernel/index.ts";
import type { MapRowChange } from "../../../gossip/maps/protocol/index.ts";

/** The name under which this protocol is registered as a tenant of the node. */
export const DURABLE = "hearsay.durable";

/** The state of a key. The stamp is 0 if the key has no row. */
export interface Version {
  readonly stamp: number;
  readonly value: Uint8Array | undefined;
  /** The time on the database's clock at which the value expires. */
  readonly expiresAt?: number | undefined;
}

/** An operation that the application requests on a key. A value of `undefined` deletes the key. */
export type Operation =
  | {
      readonly type: "put";
      readonly value: Uint8Array | undefined;
      readonly ttlMs: number | undefined;
    }
  | { readonly type: "add"; readonly amount: number; readonly ttlMs: number | undefined }
  | { readonly type: "read" }
  | {
      readonly type: "swap";
      readonly ifStamp: number;
      readonly value: Uint8Array | undefined;
      readonly ttlMs: number | undefined;
      /** The number of earlier compare-and-swaps of this update that have failed. */
      readonly losses: number;
      /** How long the update's function took to run. */
      readonly computeMs: number;
    };

/** A call of a `RowStore`, which the host performs. */
export type RowStoreCall =
  | { readonly method: "write"; readonly writes: readonly RowWrite[] }
  | { readonly method: "read"; readonly keys: readonly RowKey[] }
  | {
      readonly method: "load";
      readonly map: string;
      readonly after: string | undefined;
      readonly limit: number;
    }
  | { readonly method: "changes"; readonly cursor: string | undefined; readonly limit: number }
  | { readonly method: "cleanUp"; readonly keepMs: number };

export type DurableCommand =
  | { readonly type: "open"; readonly map: string; readonly isPartial?: boolean }
  /** Reads the page of rows after the key `after`. The result is a `durableSettled` event. */
  | {
      readonly type: "scan";
      readonly id: number;
      readonly map: string;
      readonly after: string | undefined;
    }
  /** Emits `durableSettled` when the map's pending writes have finished, or after `timeoutMs`. */
  | {
      readonly type: "drain";
      readonly id: number;
      readonly map: string;
      readonly timeoutMs: number;
    }
  /** Closes the map. No event is emitted for operations that are still pending. */
  | { readonly type: "close"; readonly map: string }
  /** Performs an operation, and emits `durableSettled` within `timeoutMs`. */
  | {
      readonly type: "operate";
      readonly id: number;
      readonly map: string;
      readonly key: string;
      readonly operation: Operation;
      readonly timeoutMs: number;
    }
  /** Reports that an update whose compare-and-swap has failed will not be retried. */
  | { readonly type: "abandonUpdate"; readonly map: string; readonly key: string }
  /** Polls the database, even if this node normally relies on another node's polls. */
  | { readonly type: "poll" }
  /** Sends the queued operations to the database. */
  | { readonly type: "flush" }
  /**
   * Emits `durableSettled` when the other replicas have received the rows that this node has sent.
   */
  | { readonly type: "confirm"; readonly id: number; readonly map: string }
  | { readonly type: "answered"; readonly call: number; readonly answer: unknown }
  | {
      readonly type: "failed";
      readonly call: number;
      readonly message: string;
      readonly mayHaveRun: boolean;
    }
  /**
   * Reports what this node has on disk from before the map became durable. `foundedMs` is set if
   * that data includes the replicated state of a ring.
   */
  | {
      readonly type: "stored";
      readonly map: string;
      readonly hasSnapshot: boolean;
      /**
       * Whether the node has its own snapshot store. If so, the other instances of the same program
       * have one too.
       */
      readonly hasDisk: boolean;
      readonly foundedMs: number | undefined;
    }
  /**
   * Both commands come after `stored`. `contacted` means that the node has tried to reach each
   * listed instance, and is still waiting for some of them. `joined` means that the node knows the
   * members of its cluster.
   */
  | { readonly type: "contacted" | "joined"; readonly map: string }
  /**
   * The response to `ringSought`. It is sent only if the plain replicas have a ring with a policy.
   */
  | { readonly type: "ringFound"; readonly map: string }
  /** The response to `votesWanted`. It is sent only on the leader of the old ring. */
  | { readonly type: "votesConfirmed"; readonly map: string }
  /** Reports that another node's search is waiting for this node's snapshot of the map. */
  | { readonly type: "snapshotSought"; readonly map: string }
  /**
   * Reports that the plain store, which was opened because of `plainWanted`, has finished its
   * search.
   */
  | { readonly type: "plainReady"; readonly map: string; readonly isNodeEnding: boolean }
  | { readonly type: "plainChanged"; readonly map: string; readonly keys: readonly string[] };

/** One page of a map's keys and values, in the database's order. */
export interface ScanResult {
  readonly entries: readonly (readonly [key: string, value: Uint8Array])[];
  /** The key after which the next page starts; `undefined` on the last page. */
  readonly next: string | undefined;
}

/** The result of an operation. After a failed `swap`, `version` is the current state of the key. */
export interface DurableResult {
  readonly version?: Version;
  readonly page?: ScanResult;
  readonly sum?: number;
  readonly isDrained?: boolean;
  readonly copies?: number;
  readonly unconfirmed?: readonly string[];
}

export interface DurableFailure {
  readonly code: ErrorCode;
  readonly message: string;
  readonly mayHaveRun: boolean;
}

export type DurableEvent =
  | { readonly type: "databaseCall"; readonly call: number; readonly request: RowStoreCall }
  /** The state machine no longer waits for the result of this call. */
  | { readonly type: "databaseCallEnded"; readonly call: number }
  | { readonly type: "databaseFailing"; readonly message: string }
  | { readonly type: "databaseRestored" }
  /** A member uses a different schema or cluster name, which is given in `received`. */
  | {
      readonly type: "databaseDiffers" | "clusterDiffers";
      readonly member: string;
      readonly expected: string;
      readonly received: string;
    }
  | {
      readonly type: "durableSettled";
      readonly id: number;
      readonly result?: DurableResult;
      readonly failure?: DurableFailure;
    }
  | {
      readonly type: "durableChanged";
      readonly map: string;
      readonly changes: readonly MapRowChange[];
      readonly isLocal: boolean;
    }
  | { readonly type: "durableReady"; readonly map: string }
  /**
   * The map is open only on members whose cluster name is `received`, so the host must close the
   * map.
   */
  | {
      readonly type: "durableRefused";
      readonly map: string;
      readonly member: string;
      readonly received: string;
      /** The operations that have certainly not reached the database. */
      readonly unsent: readonly number[];
    }
  /** Another node has opened a durable map that is not open here. */
  | { readonly type: "durableUnknown"; readonly map: string }
  /** The rows of the table have been copied to the plain store, which can begin its search. */
  | { readonly type: "plainSeeded"; readonly map: string }
  /** The last replica without the `durable` option failed before it could transfer the map. */
  | { readonly type: "plainLost"; readonly map: string; readonly name: string }
  /**
   * Asks the host to look for a ring of the plain replicas, because such replicas exist and this
   * node is not one of their voters.
   */
  | { readonly type: "ringSought"; readonly map: string }
  /**
   * The host must take part in the map's old ring. This event is repeated once a second.
   * `mayConfirm` is true if no plain replica can add updates any more.
   */
  | { readonly type: "votesWanted"; readonly map: string; readonly mayConfirm: boolean }
  /** The updates of the old ring have been imported into the database. */
  | { readonly type: "votesImported"; readonly map: string }
  /** The host must open or close the plain store of this map. */
  | { readonly type: "plainWanted"; readonly map: string; readonly isOpen: boolean };
