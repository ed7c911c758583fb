/**
 * `hearsay/replication`: the stores behind shared maps, sets and counters. All of it is internal.
 * @module
 */

/** @tier stable */
export type { KindLabel, SnapshotStore } from "../protocols/maps/replication/index.ts";

/** @tier internal */
export {
  ASK_MS,
  checkStoreName,
  HostedMap,
  HostedMaps,
  KIND_NAMES,
  kindOf,
  KINDS,
  LAST_WRITER,
  MANY_WRITES,
  mapMachine,
  mapMaker,
  MapStore,
  mapValue,
  mutationOf,
  numbered,
  OBSERVED_REMOVE,
  OWN_SUMS,
  readMapSnapshot,
  readStoreName,
  RecentWrites,
  replicaOfSum,
  storeNameOf,
  writeMapSnapshot,
} from "../protocols/maps/replication/index.ts";
export type {
  AwaitedCopies,
  HostedMapOptions,
  HostedMapsOptions,
  KindNames,
  LastWriterMap,
  MapCommand,
  MapEvent,
  MapHost,
  MapKind,
  MapMachineContext,
  MapMutation,
  MapRowChange,
  MapsConfig,
  MapSnapshots,
  MapStoreConfig,
  MapStoreOptions,
  MapWrite,
  ObservedRemoveMap,
  SharedCrdt,
  SnapshotRead,
} from "../protocols/maps/replication/index.ts";
