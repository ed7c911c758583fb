/**
 * Replicated maps, sets and counters: each node's replica, and the comparison of two replicas.
 *
 *     application ── mutation ──▶ MapStore ──▶ its kind ──▶ replicated type (gossip/crdt/)
 *                                    ▲
 *     other nodes ── anti-entropy ───┴─ RowComparison
 * @see docs/maps.md
 * @module
 */
export { hasCheckpoint, writeAgreedRows } from "./map-store.ts";
export { sumOf } from "./addition.ts";
export { replicaOfSum } from "./counter/sum-names.ts";
export { markersOf } from "./destruction.ts";
export { kindOf } from "./kinds/kinds.ts";
export { checkStoreName, KIND_NAMES, readStoreName, storeNameOf } from "./kinds/names.ts";
export { LAST_WRITER } from "./kinds/last-writer.ts";
export type { LastWriterMap } from "./kinds/last-writer.ts";
export type { KindLabel, KindNames, MapKind } from "./kinds/map-kind.ts";
export { OBSERVED_REMOVE } from "./kinds/observed-remove.ts";
export type { ObservedRemoveMap } from "./kinds/observed-remove.ts";
export type {
  CommittedRow,
  MapEvent,
  MapMutation,
  MapRowChange,
  MapWrite,
  SavedContents,
} from "./map-events.ts";
export { HostedMap } from "./hosted-map.ts";
export type { ReplicaDrain } from "./hosted-map.ts";
export { HostedMaps } from "./hosted-maps.ts";
export { mutationOf } from "./map-host.ts";
export type { MapCommand, MapHost, MapSnapshots, SnapshotRead } from "./map-host.ts";
export { NodeMapHost } from "./node-map-host.ts";
export type { MapNode } from "./node-map-host.ts";
export { ReplicaProtocol } from "./replica-protocol.ts";
export type { ReplicaEvent } from "./replica-protocol.ts";
export type { ReplicaReference } from "./replica.ts";
export { adviceFor } from "./shortage.ts";
export type { Shortage } from "./shortage.ts";
export { mapMachine, mapMaker, newReplicaId } from "./map-machine.ts";
export type { MapsConfig } from "./map-machine.ts";
export {
  indexMapSnapshot,
  readMapSnapshot,
  writeMapSegment,
  writeMapSnapshot,
} from "./map-snapshot.ts";
export { MapStore } from "./map-store.ts";
export type { MapStoreConfig, MapStoreOptions, MergedDelta } from "./map-store.ts";
export { mapValue } from "./kinds/map-kind.ts";
export { MANY_WRITES } from "./map-events.ts";
export { bytesOfMaps, mapsWithin, MAX_MAPS } from "./map-budget.ts";
export type { ByteLimits } from "./map-budget.ts";
