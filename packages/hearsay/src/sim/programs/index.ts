/**
 * Ordinary programs in virtual time: nodes of `createNode` on virtual machines.
 * @module
 */
export { VirtualCluster } from "./virtual-cluster.ts";
export type {
  CommonOptions,
  MakeNode,
  NodeOrName,
  Program,
  VirtualClusterOptions,
  WaitOptions,
} from "./virtual-cluster.ts";
export type { VirtualDisk } from "./virtual-disk.ts";
export type { VirtualPlatform } from "./virtual-platform.ts";
