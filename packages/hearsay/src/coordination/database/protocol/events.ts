/**
 * Commands and events of durable maps.
 * @module
 */
import type { ErrorCode, RowKey, RowWrite } from "../../../core/kernel/index.ts";
import type { MapRowChange } from "../../../gossip/maps/protocol/index.ts";

/** The name of the tenant. */
export const DURABLE = "hearsay.durable";

/** The state of a key. The stamp is 0 if the key has no row. */
export interface Version {
  readonly stamp: number;
  readonly value: Uint8Array | undefined;
}

/** What the application asks of a key. A value of `undefined` deletes the key. */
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
      /** How many earlier swaps of this update have lost. */
      readonly losses: number;
      /** How long the function of the update has taken. */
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
  /** `durableSettled` follows with the page of rows after this key. */
  | {
      readonly type: "scan";
      readonly id: number;
      readonly map: string;
      readonly after: string | undefined;
    }
  /** `durableSettled` follows when the map's writes have ended, or after `timeoutMs`. */
  | {
      readonly type: "drain";
      readonly id: number;
      readonly map: string;
      readonly timeoutMs: number;
    }
  /** Operations that are still open get no event. */
  | { readonly type: "close"; readonly map: string }
  /** `durableSettled` follows within `timeoutMs`. */
  | {
      readonly type: "operate";
      readonly id: number;
      readonly map: string;
      readonly key: string;
      readonly operation: Operation;
      readonly timeoutMs: number;
    }
  /** An update whose swap has not succeeded will not retry. */
  | { readonly type: "abandonUpdate"; readonly map: string; readonly key: string }
  /** Polls the database, even if this node follows another node's polls. */
  | { readonly type: "poll" }
  /** Sends the operations that wait. */
  | { readonly type: "flush" }
  /** `durableSettled` follows when the other replicas have the rows that this node has sent. */
  | { readonly type: "confirm"; readonly id: number; readonly map: string }
  | { readonly type: "answered"; readonly call: number; readonly answer: unknown }
  | {
      readonly type: "failed";
      readonly call: number;
      readonly message: string;
      readonly mayHaveRun: boolean;
    }
  /** What this node's disk has from before the map was durable. `foundedMs` is set if that includes the replicated state of a ring. */
  | {
      readonly type: "stored";
      readonly map: string;
      readonly hasSnapshot: boolean;
      /** Whether the node has a snapshot store of its own, as the other instances of its program then do. */
      readonly hasDisk: boolean;
      readonly foundedMs: number | undefined;
    }
  /** Both follow `stored`. `contacted`: the node has tried each listed instance, and still waits for some. `joined`: it knows its cluster. */
  | { readonly type: "contacted" | "joined"; readonly map: string }
  /** The answer to `ringSought`, if the plain replicas have a ring with a policy. */
  | { readonly type: "ringFound"; readonly map: string }
  /** The answer to `votesWanted`, only from the leader of the old ring. */
  | { readonly type: "votesConfirmed"; readonly map: string }
  /** Another node's search waits for this node's snapshot of the map. */
  | { readonly type: "snapshotSought"; readonly map: string }
  /** The plain store that `plainWanted` has asked for has ended its search. */
  | { readonly type: "plainReady"; readonly map: string; readonly isNodeEnding: boolean }
  | { readonly type: "plainChanged"; readonly map: string; readonly keys: readonly string[] };

/** Some keys of a map with their values, in the database's order. */
export interface ScanResult {
  readonly entries: readonly (readonly [key: string, value: Uint8Array])[];
  /** The key after which the next page starts; `undefined` on the last page. */
  readonly next: string | undefined;
}

/** What an operation resolves with. A `swap` that has lost has the current `version`. */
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
  /** The machine no longer waits for this call. */
  | { readonly type: "databaseCallEnded"; readonly call: number }
  | { readonly type: "databaseFailing"; readonly message: string }
  | { readonly type: "databaseRestored" }
  /** A member uses the schema, or the cluster name, `received`. */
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
  /** Only members of the cluster `received` have the map. The host must close it. */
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
  /** The plain store has the rows of the table, and can begin its search. */
  | { readonly type: "plainSeeded"; readonly map: string }
  /** The last replica without the option has failed before it could hand the map over. */
  | { readonly type: "plainLost"; readonly map: string; readonly name: string }
  /** Plain replicas exist, and this node does not vote with them. */
  | { readonly type: "ringSought"; readonly map: string }
  /** The host must take part in the map's old ring. Repeated once a second. `mayConfirm`: no plain replica can add updates. */
  | { readonly type: "votesWanted"; readonly map: string; readonly mayConfirm: boolean }
  /** The database has the updates of the old ring. */
  | { readonly type: "votesImported"; readonly map: string }
  /** The host must open or close the plain store of this map. */
  | { readonly type: "plainWanted"; readonly map: string; readonly isOpen: boolean };
