/**
 * A kind of replicated value defines how concurrent writes are resolved. All other behaviour is the
 * same for every kind.
 *
 *     MapStore ── write ──▶ kind ──▶ its replicated type ── delta ──▶ MapStore ──▶ peers
 *        └────── keys that have changed ──▶ kind ──▶ changes for the application
 *
 * A kind has no state of its own: the replicated type holds all of it.
 * @module
 */
import { bytes } from "../../../../core/codec/index.ts";
import type { Field } from "../../../../core/codec/index.ts";
import type {
  CrdtLimits,
  CrdtOptions,
  Delta,
  DeltaCrdt,
  Dot,
  DotRuns,
  DotSet,
  HybridClock,
  Refusals,
  Row,
  RowsOutcome,
  ValueField,
} from "../../../crdt/index.ts";
import type { CounterCompaction, CompactedStore } from "../counter/compaction.ts";
import type { DeletedKeys, KeyTable } from "../../../crdt/index.ts";
import type { Destruction } from "../destruction.ts";
import type { MapRowChange, MapWrite } from "../map-events.ts";

/** The interface that a store requires of a CRDT. */
export interface SharedCrdt<V = unknown> extends DeltaCrdt<V> {
  readonly limits: CrdtLimits;
  readonly refusals: Refusals;
  /** @internal The replica id that this replica uses in the dots of its next writes. */
  writer: string;
  /** @internal The last write of an earlier store, after which that writer's numbers continue. */
  earlierWrite: Dot | undefined;
  /** @internal The sequence number of the last write of `writer`, or 0. */
  readonly lastNumber: number;
  /** Whether a counter has a sum other than 0. @default the type is not a counter */
  readonly hasValues?: boolean;
  /** The number of tombstones. */
  readonly tombstones: number;
  /** @internal The highest `order` that was garbage-collected. */
  readonly forgottenOrder: number;
  /**
   * @internal Iterates over the rows of each key, including tombstones. As with a `Map`, the
   * iteration stays valid while the map changes.
   */
  scan(): IterableIterator<readonly Row<V>[]>;
  /** @internal The table that stores the rows, if the CRDT has exactly one row per key. */
  readonly table?: object;
  /** @internal An index of the keys, for a CRDT whose rows are not packed. */
  keyIndex?(): KeyTable;
  /**
   * Merges individual rows. `context` has the writes that the sender has seen, if it sends them.
   */
  mergeRows(rows: readonly Row<V>[], wallMs: number, context?: DotRuns): RowsOutcome<V>;
  /** The rows of a key, including tombstones. */
  rowsAt(key: string): readonly Row<V>[];
  /** Whether this replica has the row, or a row that has replaced it. */
  covers(row: Row<V>): boolean;
  /** Whether a row would replace a local value. */
  replaces(row: Row<V>): boolean;
  /** The rows that a row would replace. */
  replacedBy(row: Row<V>): readonly Row<V>[];
  /**
   * Merges the context of another replica. This replica must already have all rows that the other
   * replica has for these writes.
   */
  noteSeen(context: DotRuns): void;
  /** @internal Marks the writer of a replaced or deleted row as recent. */
  renewWriter(row: Row<V>): void;
  /** @internal The record of seen writes. */
  readonly seenWrites: Pick<DotSet, "has" | "hasAllUpTo" | "highest" | "replicas">;
  /** @internal Raises the only number of a pinned name in that record to at least `number`. */
  pin(name: string, number: number): void;
  /** Whether this replica has seen a write. */
  hasSeen(replica: string, number: number): boolean;
  /**
   * Returns the row that a write to a map would create, without changing the map.
   * @default the type is not a map
   */
  draft?(
    key: string,
    value: unknown,
    wallMs: number,
    expires?: number,
    forgottenMs?: number,
  ): Row<V>;
  /** Returns the seen writes of the most recent writers, up to an encoded size of `maxBytes`. */
  seenWithin(maxBytes: number): DotRuns;
  /** Trims the record of seen writes to its limits. */
  tidySeen(): void;
  /** Whether the CRDT refuses new keys from other nodes. */
  readonly isFull: boolean;
  /** The approximate median time of the tombstones. */
  middleDeletionMs(nowMs: number): number;
  /**
   * @internal The keys that `forget` examines. Callers may reorder them.
   * @default the CRDT has only a few tombstones
   */
  readonly tombstoneKeys?: DeletedKeys;
  /**
   * Removes the tombstones from before `beforeMs`, only among `keys` if given. Returns their
   * number.
   */
  forget(beforeMs: number, nowMs: number, keys?: Iterable<string>): number;
  /** Whether a row is a tombstone from before `beforeMs`. */
  isForgotten(row: Row<V>, beforeMs: number, nowMs: number): boolean;
  /** Turns an expired row into a tombstone. Returns whether the row had a value. */
  expire(row: Row<V>): boolean;
  /** @internal Removes a row without leaving a tombstone. Its write still counts as seen. */
  discard(row: Row<V>): void;
  /** @internal Replaces a stored tombstone with a copy that has different timestamps. */
  reviseTombstone(known: Row<V>, row: Row<V>): void;
  /** Returns the row as it is after its value has expired. */
  asExpired(row: Row<V>): Row<V>;
  /**
   * Whether this replica deleted the row before `beforeMs`, and has garbage-collected its
   * tombstone.
   */
  wasDeleted(row: Row<V>, beforeMs: number, nowMs: number): boolean;
  /**
   * Creates a new tombstone for a row that `wasDeleted` reports, because other nodes still have the
   * row.
   */
  deleteAgain(row: Row<V>, nowMs: number): void;
  /**
   * Returns these rows of another node, plus the rows that must be merged together with them.
   * @default only the given rows
   */
  withImplied?(rows: readonly Row<V>[]): readonly Row<V>[];
}

export interface KindOptions extends CrdtOptions {
  /** The clock of the store. */
  readonly clock: HybridClock;
}

/** The data type of a replicated value. Maps are named after their conflict resolution. */
export type KindLabel = "last-writer-wins" | "observed-remove" | "set" | "counter";

/** The names of a kind. */
export interface KindNames {
  /** The name of the kind for anti-entropy. */
  readonly name: string;
  readonly label: KindLabel;
  /**
   * The prefix of the kind's store names, in the cluster and in snapshots. Because of the prefix,
   * two kinds never share a store, and no store merges a delta of another kind.
   */
  readonly prefix: string;
}

export interface MapKind<V = unknown, C extends SharedCrdt<V> = SharedCrdt<V>> extends KindNames {
  /** The encoding of values on the wire and in snapshots. */
  readonly value: ValueField<V>;
  /** Creates an empty replica. */
  make(options: KindOptions): C;
  /** Creates the object that compacts a counter's old sums. @default rows are never compacted */
  compaction?(crdt: C, store: CompactedStore): CounterCompaction;
  /**
   * Applies a write to the CRDT and returns the delta, which has no rows if nothing changes.
   * `writeMs` is the cluster time. Tombstones from before `forgottenMs` count as garbage-collected.
   * @throws HearsayError `ERR_OPTION`, `ERR_MESSAGE_TOO_LARGE`, `ERR_QUEUE_FULL`, `ERR_STATE`
   */
  write(crdt: C, asked: MapWrite, writeMs: number, forgottenMs?: number): Delta<V>;
  readonly destruction: Destruction<C>;
  /** The approximate size of a row's value, in bytes. */
  sizeOf(value: V | undefined): number;
  /** Converts changed keys of the CRDT into the changes that the application sees. */
  changes(crdt: C, keys: readonly string[]): MapRowChange[];
  /** The keys that have a value. */
  keys(crdt: C): Iterable<string>;
  /** The number of keys or elements. */
  countOf(crdt: C): number;
  /** The encoded values of a key. The first value is the one that `get` returns. */
  values(crdt: C, key: string): readonly Uint8Array[];
  /** The keys that may have several values. */
  contested(crdt: C): Iterable<string>;
}

/**
 * Returns the expiry time of a write's value in milliseconds since 1970, or `undefined` if the
 * value does not expire.
 */
export function expiresAt(
  { ttlMs }: Extract<MapWrite, { readonly type: "set" }>,
  writeMs: number,
): number | undefined {
  return ttlMs === undefined ? undefined : Math.floor(writeMs) + ttlMs;
}

/**
 * The wire field of a map's value, which consists of the bytes that the application has encoded.
 */
export const mapValue = (maxBytes: number): Field<Uint8Array> => {
  return bytes(maxBytes) as Field<Uint8Array>;
};
