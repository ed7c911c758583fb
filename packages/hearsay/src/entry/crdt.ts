/**
 * `hearsay/crdt`: conflict-free replicated counters, sets, registers and maps.
 * @module
 */

export {
  CausalStability,
  contextField,
  deltaField,
  DotSet,
  GCounter,
  GSet,
  LWWMap,
  LWWRegister,
  MVRegister,
  ORMap,
  ORSet,
  PNCounter,
  VersionedMap,
} from "../gossip/crdt/index.ts";
export type {
  CrdtLimits,
  CrdtOptions,
  Delta,
  DeltaCrdt,
  Dot,
  DotRuns,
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
