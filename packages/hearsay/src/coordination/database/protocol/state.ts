/**
 * What a node keeps for its durable maps, as plain data, and the step in which one input changes it.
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

/** An operation of the application that is not settled yet. */
export interface Pending extends RowKey {
  readonly id: number;
  readonly operation: Operation;
  readonly timeoutMs: number;
  /** Whether a statement with its write may have committed. */
  mayHaveRun: boolean;
}

/** One write of a key. It is repeated unchanged until its outcome is known. */
export interface Attempt {
  readonly write: RowWrite;
  /** The operations that the write performs together; none for an import. */
  readonly operations: readonly Pending[];
  /** The result of each addition. */
  readonly sums: readonly number[];
  /** Whether an earlier statement with this write has lost its reply. */
  isUncertain: boolean;
}

/** The operations of one key, in order. One statement at a time has the key. */
export interface KeyQueue extends RowKey {
  operations: Pending[];
  /** A write of a plain replica. It goes before the operations. */
  imported: RowWrite | undefined;
  attempt: Attempt | undefined;
  /** The reads in flight. */
  reads: readonly Pending[];
  /** Whether it is in `due`. */
  isDue: boolean;
  isBusy: boolean;
  needsRead: boolean;
  /** What the database has just shown. The next write uses it instead of the table. */
  known: Version | undefined;
  /** Compare-and-swaps that were lost in a row. */
  losses: number;
}

export interface DurableMap {
  readonly name: string;
  /** Distinguishes it from an earlier opening of the name. */
  readonly opening: number;
  /** See partial.ts. */
  readonly isPartial: boolean;
  table: DurableTable;
  /** When this node last used each key of the table, the oldest first. `undefined` if the table gets all rows. */
  recent: Map<string, Instant> | undefined;
  readonly queues: TransientMap<string, KeyQueue>;
  /** Keys that are reserved for the retry of a local update, and until when. */
  readonly reserved: Map<string, Instant>;
  /** When rows arrived by gossip or by a write of this node, until a poll shows them. */
  readonly unpolled: Map<string, Instant>;
  /** The load in progress. */
  load: { after: string | undefined; isBusy: boolean; pageRows: number } | undefined;
  isReady: boolean;
  /** Updates that wait for the end of the migration. */
  readonly blocked: Set<Pending>;
  /** The deadlines of `drain` commands, by id. */
  readonly drains: Map<number, Instant>;
  /** How far the host has come with `joined`, and whether the directory has listed the replicas since. */
  membership: "unknown" | "contacted" | "joined" | "listed" | "refused";
  /** Whether `blocked` also takes sets and deletions; see opening.ts. */
  holdsPuts: boolean;
  /** Whether the database has the mark `~migrated`; `undefined` until that is read. */
  isMarkedMigrated: boolean | undefined;
  /** The marks with a call in flight. */
  readonly markCalls: Set<Mark>;
  votes: OldVotes | undefined;
  /** Whether a snapshot, or the plain store of another member, may have rows that the database lacks. */
  needsImport: boolean;
  /** What the mark `~searched` says of the members' snapshots. `none` if this node, and so its program, keeps no snapshots. */
  disks: "none" | "unknown" | "unsearched" | "searched";
  /** After a conclusive search: the members that must finish their imports before `~searched` is set. */
  importers: readonly PeerId[] | undefined;
  /** The replicas without the option, with those that have failed recently and may only be partitioned. */
  plain: Map<PeerId, string>;
  migration: Migration | undefined;
}

/**
 * - `~imported`: its stamp says when the map was last imported.
 * - `~votes`: its stamp says when the updates of the map's old ring were imported.
 * - `~migrated`: it exists while no plain replica is known, and no import is in progress.
 * - `~searched`: it exists if the latest search of the plain store has found no plain replica, and no member has lent a snapshot.
 */
export type Mark = "~imported" | "~votes" | "~migrated" | "~searched";

/** Lasts while the map's old ring may have updates that the database lacks. */
export interface OldVotes {
  /** When the old ring was bootstrapped, or when this node found it running; in ms since 1970. */
  readonly foundedMs: number;
  /** From then on, `ready()` no longer waits for the ring. */
  readonly readyAt: Instant;
  /** Whether the mark must be read again. */
  isDue: boolean;
  /** Whether this node leads the ring, and its plain store has all committed updates. */
  isConfirmed: boolean;
}

/** Lasts while the plain store of a map is open. */
export interface Migration {
  phase: "seeding" | "searching" | "found" | "comparing";
  /** Whether this node has had `votes` during this migration. */
  hasVoted: boolean;
  /** Whether disks may have more than was imported: a plain replica or a lender was seen, or the search has ended during the shutdown. */
  isInconclusive: boolean;
  /** While seeding: the keys of the table that the plain store does not have yet; `undefined` while a partial map loads. */
  seeds: string[] | undefined;
  /** The stamp of the end of the latest import by any node; 0 if there was none. */
  importedStamp: number;
  /** Keys that may differ between the plain store and the table. */
  readonly changed: Set<string>;
  /** Keys that other durable replicas have written. Their writers export them first. */
  readonly delayed: Set<string>;
  /** Keys of the first copy that the database may lack; `undefined` once it has all. */
  first: Set<string> | undefined;
  /** Keys with an import in progress. */
  readonly importing: Set<string>;
}

/** What a call of the database is for. */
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
  /** This node has all rows that were committed before the cursor, apart from `missing` rows and maps that are loading. */
  cursor: string | undefined;
  /** The row limit of the next poll. */
  pageRows: number;
  /** The database's clock at the last complete poll, by this node or by the poller. */
  syncedMs: number;
  /** The same moment by this node's clock. */
  syncedAt: Instant;
  isBusy: boolean;
  /** Whether the poller has found rows that this node may lack. */
  isBehind: boolean;
  followed: Pick<Polled, "run" | "number"> | undefined;
  /** The last message of this node as the poller. */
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
  /** The database's clock at the oldest commit. */
  nowMs: number;
  /** How many of the rows a replica has been sent ahead of the others. */
  sent: Map<PeerId, number> | undefined;
}

export interface DurableState {
  /** Unique for this process; the prefix of its writers. */
  run: string;
  /** Numbers writes, calls and openings. */
  count: number;
  readonly maps: Map<string, DurableMap>;
  readonly pending: TransientMap<number, Pending>;
  /** The timeouts of operations and confirmations, by id. */
  readonly timeouts: Deadlines<number>;
  /** Keys that can go into the next statement. */
  readonly due: Fifo<KeyQueue>;
  /** Keys that this node leaves to a starving replica, by map and key. */
  readonly yielded: Map<string, RowKey & { readonly peer: PeerId; readonly until: Instant }>;
  readonly confirmations: Map<number, Confirmation>;
  /** By map. */
  readonly batches: Map<string, RowBatch>;
  batchesAt: Instant;
  /** The first and the latest of this node's back-to-back commits. */
  readonly burst: { firstAt: number; lastAt: number };
  readonly calls: TransientMap<number, OpenCall>;
  readonly callTimeouts: Deadlines<number>;
  /** Calls in flight for operations. */
  statements: number;
  /** The latest failure, until a call succeeds. */
  outage: { readonly since: Instant; message: string; pauseMs: number } | undefined;
  /** After a failure, no statement or load starts until then. */
  retryAt: Instant;
  /** The database's clock when this node's clock was 0. */
  origin: number | undefined;
  /** Rows of all loads so far. */
  loadedRows: number;
  /** Counts the reloads of all maps. */
  generation: number;
  /** Rows that were read before this time of the database may be from a lost history. */
  restoredMs: number;
  readonly polling: Polling;
  /** Rows that polls have listed and this node lacks, by map and key. The first map is served next. */
  readonly missing: Map<string, Map<string, ChangedKey>>;
  isFetching: boolean;
  tickAt: Instant;
  cleanUpAt: Instant;
  /** When the next expiry, comparison, yield or drain is due. */
  workAt: Instant;
  /** Peers whose sessions have no room for more gossip. */
  readonly full: Set<PeerId>;
  /** When members were declared dead. */
  readonly failed: Map<PeerId, Instant>;
  /** Members whose processes have certainly exited. */
  readonly exited: Set<PeerId>;
}

/** The options of the machine, and the protocols beside it. Their state is only read. */
export interface DurableParts {
  readonly name: string;
  readonly peers: Peers;
  readonly directory: DirectoryView;
  /** `undefined` on a node without maps, which only cleans up. */
  readonly plain: Pick<AntiEntropy, "name" | "store" | "wallMs"> | undefined;
  /** How long deletions are kept. */
  readonly keepMs: number;
  /** The memory for the values of all maps, and of one map. Deletions may take a quarter as much. */
  readonly limits: Pick<ByteLimits, "maxBytes" | "maxMapBytes">;
  /** See `DatabaseServices.schema`. */
  readonly schema: string | undefined;
  /** This node's cluster name; empty if it has none. */
  readonly cluster: string;
  /** The same for another member; `undefined` if that member is unknown or has no database. */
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

/** Asks for a pass over all maps, at the latest at this time. */
export function workAt({ state }: Step, at: number): void {
  if (at < state.workAt) state.workAt = at as Instant;
}

export function idOf({ map, key }: RowKey): string {
  return `${map.length} ${map}${key}`;
}
