/**
 * The state that a node keeps for its durable maps, as plain data, and `Step`, the context in which
 * one input changes that state.
 * @module
 */
import { Deadlines, Fifo, NEVER, TransientMap } from "../../../core/kernel/index.ts";
import type {
  ChangedKey,
  DirectoryEffects,
  DirectoryView,
  Instant,
} from "../../../core/kernel/index.ts";
import type { PeerId, Peers, RowKey, RowWrite, UpperEffects } from "../../../core/kernel/index.ts";
import type { AntiEntropy } from "../../../gossip/anti-entropy/index.ts";
import type { ByteLimits } from "../../../gossip/maps/protocol/index.ts";
import type { DurableEvent, Operation, Version } from "./events.ts";
import { DurableTable } from "./table.ts";
import { MAX_STATEMENT_ROWS } from "./wire.ts";
import type { DurableMessage, Polled, RowHead, SentRow } from "./wire.ts";

/** An application operation that has not settled yet. */
export interface Pending extends RowKey {
  readonly id: number;
  readonly operation: Operation;
  readonly timeoutMs: number;
  /** Whether a statement that contained this operation's write may have committed. */
  mayHaveRun: boolean;
}

/** One write of a key. It is retried unchanged until its outcome is known. */
export interface Attempt {
  readonly write: RowWrite;
  /** The operations that are merged into this write. The list is empty for an import. */
  readonly operations: readonly Pending[];
  /** The result of each `add` operation. */
  readonly sums: readonly number[];
  /** Whether the reply to an earlier statement that contained this write was lost. */
  isUncertain: boolean;
}

/** The queued operations of one key, in order. A key is in at most one statement at a time. */
export interface KeyQueue extends RowKey {
  operations: Pending[];
  /** A write to import from a plain replica. It is sent before the queued operations. */
  imported: RowWrite | undefined;
  attempt: Attempt | undefined;
  /** The reads in flight. */
  reads: readonly Pending[];
  /** Whether this queue is in `DurableState.due`. */
  isDue: boolean;
  isBusy: boolean;
  needsRead: boolean;
  /**
   * The version that the database has just returned. The next write uses this version instead of
   * the cached row.
   */
  known: Version | undefined;
  /** The number of consecutive failed compare-and-swaps. */
  losses: number;
}

export interface DurableMap {
  readonly name: string;
  /** Distinguishes this map from a map of the same name that was opened earlier. */
  readonly opening: number;
  /** Whether the map caches only recently used rows. See partial.ts. */
  readonly isPartial: boolean;
  table: DurableTable;
  /**
   * The time at which this node last used each key of the table, oldest first. It is `undefined` if
   * the table receives all rows.
   */
  recent: Map<string, Instant> | undefined;
  readonly queues: TransientMap<string, KeyQueue>;
  /**
   * The keys that are reserved for the retry of a local update, with the time at which each
   * reservation ends.
   */
  readonly reserved: Map<string, Instant>;
  /**
   * The arrival times of rows that came from gossip or from a local write, and that no poll has
   * returned yet.
   */
  readonly unpolled: Map<string, Instant>;
  /** The load in progress. */
  load: { after: string | undefined; isBusy: boolean; pageRows: number } | undefined;
  isReady: boolean;
  /** Updates that wait for the end of the migration. */
  readonly blocked: Set<Pending>;
  /** The deadlines of `drain` commands, by id. */
  readonly drains: Map<number, Instant>;
  /**
   * How far the node has progressed in joining its cluster, as reported by the host. `listed` means
   * that the directory has since listed the map's replicas.
   */
  membership: "unknown" | "contacted" | "joined" | "listed" | "refused";
  /** Whether sets and deletions also wait in `blocked`. See opening.ts. */
  holdsPuts: boolean;
  /** Whether the database has the mark `~migrated`, or `undefined` until the mark has been read. */
  isMarkedMigrated: boolean | undefined;
  /** The marks with a call in flight. */
  readonly markCalls: Set<Mark>;
  votes: OldVotes | undefined;
  /**
   * Whether a snapshot, or the plain store of another member, may have rows that the database
   * lacks.
   */
  needsImport: boolean;
  /**
   * Whether the members' snapshots have been searched, according to the mark `~searched`. It is
   * `none` if this node, and therefore its program, keeps no snapshots.
   */
  disks: "none" | "unknown" | "unsearched" | "searched";
  /**
   * The members that must finish their imports before `~searched` is set. The list exists only
   * after a conclusive search.
   */
  importers: readonly PeerId[] | undefined;
  /**
   * The replicas without the `durable` option, including those that have failed recently and may
   * only be partitioned.
   */
  plain: Map<PeerId, string>;
  migration: Migration | undefined;
}

/**
 * The marks that record the progress of a migration in the database:
 *
 * - `~imported`: its stamp is the time at which the map was last imported.
 * - `~votes`: its stamp is the time at which the updates of the map's old ring were imported.
 * - `~migrated`: exists while no plain replica is known, and no import is in progress.
 * - `~searched`: exists if the latest search of the plain store found no plain replica, and no
 *   member served a snapshot.
 */
export type Mark = "~imported" | "~votes" | "~migrated" | "~searched";

/** The state that a map has while its old ring may hold updates that the database lacks. */
export interface OldVotes {
  /** When the old ring was bootstrapped, or when this node found it running; in ms since 1970. */
  readonly foundedMs: number;
  /** The time after which `ready()` no longer waits for the ring. */
  readonly readyAt: Instant;
  /** Whether the mark must be read again. */
  isDue: boolean;
  /** Whether this node leads the ring, and its plain store has all committed updates. */
  isConfirmed: boolean;
}

/** The state that a map has while its plain store is open. */
export interface Migration {
  phase: "seeding" | "searching" | "found" | "comparing";
  /** Whether the map's `votes` has been set at any time during this migration. */
  hasVoted: boolean;
  /**
   * Whether the members' disks may hold data that was not imported. This is the case if a plain
   * replica or a member that serves a snapshot was seen, or if the search ended during shutdown.
   */
  isInconclusive: boolean;
  /**
   * The keys of the table that still have to be copied to the plain store during seeding. It is
   * `undefined` while a partial map is loading.
   */
  seeds: string[] | undefined;
  /** The stamp at which the latest import by any node finished, or 0 if there was no import. */
  importedStamp: number;
  /** Keys that may differ between the plain store and the table. */
  readonly changed: Set<string>;
  /**
   * Keys that other durable replicas have written. Their comparison is delayed so that the writers
   * can export them first.
   */
  readonly delayed: Set<string>;
  /**
   * The keys of the plain store's initial contents that the database may lack, or `undefined` once
   * the database has all of them.
   */
  first: Set<string> | undefined;
  /** Keys with an import in progress. */
  readonly importing: Set<string>;
}

/** The purpose of a database call. */
export type CallPurpose =
  | { readonly type: "write" | "read"; readonly queues: readonly KeyQueue[] }
  | {
      readonly type: "load";
      readonly map: string;
      readonly opening: number;
      readonly limit: number;
    }
  | {
      readonly type: "readMark" | "writeMark";
      readonly mark: Mark;
      readonly map: string;
      readonly opening: number;
    }
  | { readonly type: "scan"; readonly id: number }
  | { readonly type: "poll"; readonly cursor: string | undefined }
  | { readonly type: "fetch"; readonly heads: readonly ChangedKey[] }
  | { readonly type: "verify"; readonly heads: readonly RowHead[] }
  | { readonly type: "background" };

export interface OpenCall {
  readonly purpose: CallPurpose;
  readonly sentAt: Instant;
  readonly generation: number;
}

export interface Polling {
  /**
   * This node has all rows that were committed before the cursor, apart from `missing` rows and
   * maps that are loading.
   */
  cursor: string | undefined;
  /** The row limit of the next poll. */
  pageRows: number;
  /** The time of the last complete poll by this node or by the poller, on the database's clock. */
  syncedMs: number;
  /** The time of the last complete poll, on this node's clock. */
  syncedAt: Instant;
  isBusy: boolean;
  /** Whether the poller has found rows that this node may lack. */
  isBehind: boolean;
  followed: Pick<Polled, "run" | "number"> | undefined;
  /** The last message that this node sent as the poller. */
  announced: Pick<Polled, "cursor" | "number">;
}

/** A write with `copies: "all"` that waits for the other replicas. */
export interface Confirmation {
  readonly awaited: Map<PeerId, string>;
  readonly unconfirmed: string[];
  copies: number;
}

/** Rows of one map that this node has committed, and has not yet sent to all replicas. */
export interface RowBatch {
  readonly rows: SentRow[];
  bytes: number;
  /** The time of the oldest commit in the batch, on the database's clock. */
  nowMs: number;
  /**
   * The number of rows that have already been sent to each replica that got part of the batch
   * early.
   */
  sent: Map<PeerId, number> | undefined;
}

export interface DurableState {
  /**
   * An id that is unique to this process. It is the prefix of the `writer` id of each of its
   * writes.
   */
  run: string;
  /** The counter from which writes, calls and opened maps get their numbers. */
  count: number;
  readonly maps: Map<string, DurableMap>;
  readonly pending: TransientMap<number, Pending>;
  /** The timeouts of operations and confirmations, by id. */
  readonly timeouts: Deadlines<number>;
  /** Keys that can go into the next statement. */
  readonly due: Fifo<KeyQueue>;
  /**
   * The keys that this node refrains from writing so that a starving replica can succeed, indexed
   * by map and key.
   */
  readonly yielded: Map<string, RowKey & { readonly peer: PeerId; readonly until: Instant }>;
  readonly confirmations: Map<number, Confirmation>;
  /** The pending batch of each map, by map name. */
  readonly batches: Map<string, RowBatch>;
  batchesAt: Instant;
  /** The times of the first and the latest of this node's back-to-back commits. */
  readonly burst: { firstAt: number; lastAt: number };
  readonly calls: TransientMap<number, OpenCall>;
  readonly callTimeouts: Deadlines<number>;
  /** The number of database calls in flight that perform operations. */
  statements: number;
  /** The latest failure. It is cleared when a call succeeds. */
  outage: { readonly since: Instant; message: string; pauseMs: number } | undefined;
  /** After a failure, no statement or load starts before this time. */
  retryAt: Instant;
  /** The estimated time on the database's clock at the moment when this node's clock was 0. */
  origin: number | undefined;
  /** How much later than `origin` predicts a statement runs in the database. */
  arrivalLagMs: number;
  /** The total number of rows loaded so far. */
  loadedRows: number;
  /** The number of times that all maps have been reloaded. */
  generation: number;
  /**
   * Rows that were read before this time, on the database's clock, may come from history that a
   * restore has lost.
   */
  restoredMs: number;
  readonly polling: Polling;
  /**
   * Rows that polls have listed and this node lacks, by map and key. The first map is served next.
   */
  readonly missing: Map<string, Map<string, ChangedKey>>;
  isFetching: boolean;
  tickAt: Instant;
  cleanUpAt: Instant;
  /** When the next expiry, comparison, yield or drain is due. */
  workAt: Instant;
  /** Peers whose sessions have no capacity for more gossip. */
  readonly full: Set<PeerId>;
  /** The time at which each failed member was declared dead. */
  readonly failed: Map<PeerId, Instant>;
  /** Members whose processes have certainly exited. */
  readonly exited: Set<PeerId>;
}

/**
 * The options of the state machine, and the other protocols that it depends on. It only reads their
 * state.
 */
export interface DurableParts {
  readonly name: string;
  readonly peers: Peers;
  readonly directory: DirectoryView;
  /**
   * The protocol of the plain stores. It is `undefined` on a node without maps, which only performs
   * clean-ups.
   */
  readonly plain:
    | (Pick<AntiEntropy, "name" | "store"> & { wallMs(now: Instant): number })
    | undefined;
  /** How long tombstones are kept. */
  readonly keepMs: number;
  /**
   * The memory limits for the values of all maps, and of one map. Tombstones may use a quarter as
   * much.
   */
  readonly limits: Pick<ByteLimits, "maxBytes" | "maxMapBytes">;
  /** See `DatabaseServices.schema`. */
  readonly schema: string | undefined;
  /** This node's cluster name; empty if it has none. */
  readonly cluster: string;
  /**
   * Returns the cluster name of another member, or `undefined` if that member is unknown or has no
   * database.
   */
  readonly clusterOf: (member: string) => string | undefined;
}

export interface Step {
  readonly parts: DurableParts;
  readonly state: DurableState;
  readonly now: Instant;
  readonly effects: DirectoryEffects<DurableMessage> & UpperEffects;
}

export function newState(): DurableState {
  return {
    run: "",
    count: 0,
    maps: new Map(),
    pending: new TransientMap(),
    timeouts: new Deadlines(),
    due: new Fifo(),
    yielded: new Map(),
    confirmations: new Map(),
    batches: new Map(),
    batchesAt: NEVER,
    burst: { firstAt: -Infinity, lastAt: -Infinity },
    calls: new TransientMap(),
    callTimeouts: new Deadlines(),
    statements: 0,
    outage: undefined,
    retryAt: NEVER,
    origin: undefined,
    arrivalLagMs: 0,
    loadedRows: 0,
    generation: 0,
    restoredMs: 0,
    polling: {
      cursor: undefined,
      pageRows: MAX_STATEMENT_ROWS,
      syncedMs: 0,
      syncedAt: 0 as Instant,
      isBusy: false,
      isBehind: false,
      followed: undefined,
      announced: { cursor: "", number: 0 },
    },
    missing: new Map(),
    isFetching: false,
    tickAt: NEVER,
    cleanUpAt: NEVER,
    workAt: NEVER,
    full: new Set(),
    failed: new Map(),
    exited: new Set(),
  };
}

export function newLoad(): DurableMap["load"] {
  return { after: undefined, isBusy: false, pageRows: MAX_STATEMENT_ROWS };
}

export function newMap(name: string, opening: number, isPartial = false): DurableMap {
  return {
    name,
    opening,
    isPartial,
    table: new DurableTable(),
    recent: isPartial ? new Map() : undefined,
    queues: new TransientMap(),
    reserved: new Map(),
    unpolled: new Map(),
    load: isPartial ? undefined : newLoad(),
    isReady: false,
    blocked: new Set(),
    drains: new Map(),
    membership: "unknown",
    holdsPuts: false,
    isMarkedMigrated: undefined,
    markCalls: new Set(),
    votes: undefined,
    needsImport: false,
    disks: "none",
    importers: undefined,
    plain: new Map(),
    migration: undefined,
  };
}

export function notify({ effects }: Step, event: DurableEvent): void {
  effects.notify(event);
}

/** Tells the directory that this node has opened or closed a name. */
export function declare({ effects }: Step, name: string, isOpen: boolean): void {
  effects.signalDirectory({ type: "declare", kind: "durable", name, isOpen });
}

/** Schedules a pass over all maps for no later than the given time. */
export function workAt({ state }: Step, at: number): void {
  if (at < state.workAt) state.workAt = at as Instant;
}

export function idOf({ map, key }: RowKey): string {
  return `${map.length} ${map}${key}`;
}
