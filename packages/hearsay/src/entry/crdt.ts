/**
 * `hearsay/crdt`: counters, sets, registers and maps that merge.
 * @module
 */

/** @tier building-block */
export {
  CausalStability,
  contextField,
  CRDT_DEFAULTS,
  deltaField,
  DotSet,
  GCounter,
  GSet,
  HybridClock,
  LWWMap,
  LWWRegister,
  MVRegister,
  NO_DELTA,
  ORMap,
  ORSet,
  PNCounter,
  resolveCrdtLimits,
  stampCount,
  stampMs,
  stampOf,
  VersionedMap,
} from "../protocols/maps/crdt/index.ts";
export type {
  CrdtLimits,
  CrdtOptions,
  Delta,
  DeltaCrdt,
  Dot,
  DotRuns,
  HybridClockOptions,
  Lattice,
  LWWOptions,
  MergeOutcome,
  RefusalReason,
  Refusals,
  Row,
  RowObserver,
  RowsOutcome,
  Sibling,
  ValueField,
  ValueOptions,
  Versioned,
} from "../protocols/maps/crdt/index.ts";

/** @tier internal */
export {
  emptiedRow,
  joinSaved,
  MERGE_ROOM,
  readSnapshot,
  rowsField,
  siblingField,
  SNAPSHOT_FORMAT,
  snapshotPieces,
  sumRow,
} from "../protocols/maps/crdt/index.ts";
export type {
  AbsorbedSum,
  AgedRow,
  ReplacedWrite,
  SavedStability,
  Snapshot,
  SnapshotForm,
  SnapshotHead,
} from "../protocols/maps/crdt/index.ts";

// The suites have moved to `hearsay/conformance`.
export {
  /** @deprecated Import it from `hearsay/conformance`. */
  latticeConformance,
} from "../../../simulator/src/conformance/lattice.ts";
export type {
  /** @deprecated Import it from `hearsay/conformance`. */
  LatticeCase,
  /** @deprecated Import it from `hearsay/conformance`. */
  LatticeReplica,
  /** @deprecated Import it from `hearsay/conformance`. */
  LatticeSubject,
} from "../../../simulator/src/conformance/lattice.ts";
