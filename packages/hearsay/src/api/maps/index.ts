/**
 * Maps, sets and counters as an application holds them.
 * @see docs/maps.md
 * @module
 */
export type { MapsOptions, ResolvedMaps } from "../options/map-options.ts";
export { resolveMaps, withinHeap } from "../options/map-options.ts";
export { ReplicatedCounter } from "./counter.ts";
export type { CounterChange } from "./counter.ts";
export type { ReadOptions, UpdateOptions } from "./write-options.ts";
export type { SetOptions, WriteOptions, WriteResult } from "./write-options.ts";
export { ReplicatedMap } from "./map.ts";
export type { MapChange, MergeValues } from "./map.ts";
export { ReplicatedSet } from "./set.ts";
export type { SetChange } from "./set.ts";
export type { ClearOptions, CloseOptions, KeyOptions } from "./write-options.ts";
export type { MapView } from "./shared-value.ts";
export { Maps } from "./maps.ts";
export type { MapOptions } from "./open-options.ts";
export type { ReadyOptions } from "../options/ready-options.ts";
export { NO_SNAPSHOTS } from "./snapshots.ts";
export type { SnapshotStats } from "./snapshots.ts";
export { separatedReplicas } from "./replica-checks.ts";
export { RowCalls } from "./row-calls.ts";
export type { MapFlush } from "./maps.ts";
export { StrandedCalls } from "./stranded-calls.ts";
export type { ReplicaBehind } from "./map-health.ts";
