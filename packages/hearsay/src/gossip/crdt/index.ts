/**
 * Conflict-free replicated data types: counters, sets, registers and maps. They only hold state, so
 * your protocol must transport the deltas.
 * @see docs/protocols/crdts.md
 * @module
 */
export { emptiedRow, GCounter, PNCounter, sumRow } from "./counters.ts";
export type {
  Delta,
  DeltaCrdt,
  Lattice,
  MergeOutcome,
  RefusalReason,
  Refusals,
  Row,
  RowObserver,
} from "./delta-crdt.ts";
export { NO_DELTA } from "./delta-crdt.ts";
export { MERGE_ROOM } from "./delta-store.ts";
export type { CrdtOptions, RowsOutcome } from "./delta-store.ts";
export { DotSet, PINNED } from "./dots.ts";
export type { Dot, DotRuns } from "./dots.ts";
export { GSet } from "./g-set.ts";
export { HYBRID_CLOCK_OPTIONS, HybridClock, stampCount, stampMs, stampOf } from "./hlc.ts";
export { KeyTable } from "./key-table.ts";
export { CRDT_DEFAULTS, resolveCrdtLimits } from "./limits.ts";
export type { CrdtLimits } from "./limits.ts";
export { LWWMap, LWWRegister } from "./lww-map.ts";
export type { LWWOptions } from "./lww-map.ts";
export { MVRegister } from "./mv-register.ts";
export { ORMap } from "./or-map.ts";
export { siblingField } from "./siblings.ts";
export type { Sibling } from "./siblings.ts";
export { NumberColumn } from "./number-column.ts";
export { PackedMap } from "./packed-map.ts";
export { PackedRows } from "./packed-rows.ts";
export { packedWeight } from "./packed-weight.ts";
export { ORSet } from "./or-set.ts";
export { readSnapshot, snapshotPieces } from "./snapshot.ts";
export type { Snapshot, SnapshotForm } from "./snapshot.ts";
export { indexSnapshot, rowsOfPage } from "./snapshot-reader.ts";
export type { SnapshotIndex, SnapshotPage } from "./snapshot-reader.ts";
export { basePieces, segmentPieces } from "./snapshot-writer.ts";
export { SlotDeadlines } from "./slot-deadlines.ts";
export { CausalStability } from "./stability.ts";
export type { ValueField, ValueOptions } from "./values.ts";
export { VersionedMap } from "./versioned-map.ts";
export type { Versioned } from "./versioned-map.ts";
export { compactRowsField, contextField, deltaField, rowsField } from "./wire.ts";
export type { DeletedKeys } from "./row-table.ts";
