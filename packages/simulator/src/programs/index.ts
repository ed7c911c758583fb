/**
 * Runs ordinary programs in virtual time, with nodes from `createNode` on virtual machines.
 * @module
 */
export { VirtualArbiter } from "./virtual-arbiter.ts";
export { VirtualCluster } from "./virtual-cluster.ts";
export type {
  CommonOptions,
  MakeNode,
  NodeOrName,
  Program,
  VirtualClusterOptions,
  WaitOptions,
} from "./virtual-cluster.ts";
export { VirtualDatabase } from "./virtual-database.ts";
export type { DatabaseBackup, DatabaseCall } from "./virtual-database.ts";
export type { VirtualDisk } from "./virtual-disk.ts";
export type { VirtualPlatform } from "./virtual-platform.ts";
