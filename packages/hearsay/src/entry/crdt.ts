/**
 * `hearsay/crdt`: conflict-free replicated counters, sets, registers and maps.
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
} from "../gossip/crdt/index.ts";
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
} from "../gossip/crdt/index.ts";

/** @tier internal */
export {
  /** @deprecated Internal. */
  emptiedRow,
  /** @deprecated Internal. */
  joinSaved,
  /** @deprecated Internal. */
  MERGE_ROOM,
  /** @deprecated Internal. */
  readSnapshot,
  /** @deprecated Internal. */
  rowsField,
  /** @deprecated Internal. */
  siblingField,
  /** @deprecated Internal. */
  SNAPSHOT_FORMAT,
  /** @deprecated Internal. */
  snapshotPieces,
  /** @deprecated Internal. */
  sumRow,
} from "../gossip/crdt/index.ts";
export type {
  /** @deprecated Internal. */
  AbsorbedSum,
  /** @deprecated Internal. */
  AgedRow,
  /** @deprecated Internal. */
  ReplacedWrite,
  /** @deprecated Internal. */
  SavedStability,
  /** @deprecated Internal. */
  Snapshot,
  /** @deprecated Internal. */
  SnapshotForm,
  /** @deprecated Internal. */
  SnapshotHead,
} from "../gossip/crdt/index.ts";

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
