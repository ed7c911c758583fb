/**
 * `hearsay/replication`: the stores behind shared maps, sets and counters. All of it is internal.
 * @module
 */

/** @tier stable */
export type { KindLabel } from "../gossip/maps/protocol/index.ts";
/** @tier stable */
export type { SnapshotStore } from "../core/kernel/index.ts";

/** @tier internal */
export {
  /** @deprecated Internal. */
  ASK_MS,
  /** @deprecated Internal. */
  checkStoreName,
  /** @deprecated Internal. */
  HostedMap,
  /** @deprecated Internal. */
  HostedMaps,
  /** @deprecated Internal. */
  KIND_NAMES,
  /** @deprecated Internal. */
  kindOf,
  /** @deprecated Internal. */
  KINDS,
  /** @deprecated Internal. */
  LAST_WRITER,
  /** @deprecated Internal. */
  MANY_WRITES,
  /** @deprecated Internal. */
  mapMachine,
  /** @deprecated Internal. */
  mapMaker,
  /** @deprecated Internal. */
  MapStore,
  /** @deprecated Internal. */
  mapValue,
  /** @deprecated Internal. */
  mutationOf,
  /** @deprecated Internal. */
  numbered,
  /** @deprecated Internal. */
  OBSERVED_REMOVE,
  /** @deprecated Internal. */
  OWN_SUMS,
  /** @deprecated Internal. */
  readMapSnapshot,
  /** @deprecated Internal. */
  readStoreName,
  /** @deprecated Internal. */
  RecentWrites,
  /** @deprecated Internal. */
  replicaOfSum,
  /** @deprecated Internal. */
  storeNameOf,
  /** @deprecated Internal. */
  writeMapSnapshot,
} from "../gossip/maps/protocol/index.ts";
export type {
  /** @deprecated Internal. */
  AwaitedCopies,
  /** @deprecated Internal. */
  HostedMapOptions,
  /** @deprecated Internal. */
  HostedMapsOptions,
  /** @deprecated Internal. */
  KindNames,
  /** @deprecated Internal. */
  LastWriterMap,
  /** @deprecated Internal. */
  MapCommand,
  /** @deprecated Internal. */
  MapEvent,
  /** @deprecated Internal. */
  MapHost,
  /** @deprecated Internal. */
  MapKind,
  /** @deprecated Internal. */
  MapMachineContext,
  /** @deprecated Internal. */
  MapMutation,
  /** @deprecated Internal. */
  MapRowChange,
  /** @deprecated Internal. */
  MapsConfig,
  /** @deprecated Internal. */
  MapSnapshots,
  /** @deprecated Internal. */
  MapStoreConfig,
  /** @deprecated Internal. */
  MapStoreOptions,
  /** @deprecated Internal. */
  MapWrite,
  /** @deprecated Internal. */
  ObservedRemoveMap,
  /** @deprecated Internal. */
  SharedCrdt,
  /** @deprecated Internal. */
  SnapshotRead,
} from "../gossip/maps/protocol/index.ts";
