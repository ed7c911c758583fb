/**
 * What the machine of anti-entropy is made from.
 * @module
 */
import type { Channel, DirectoryView, Peers, PeerSampler } from "../kernel/index.ts";
import type { AntiEntropyConfig } from "./config.ts";
import type { StoreMaker } from "./store.ts";

/** Options of `AntiEntropy`. */
export interface AntiEntropyOptions {
  /** The name of this node, from which it chooses the peers for large changes. @default it chooses them by `epoch` */
  readonly name?: string;
  /** The table of peers, which all protocols of a node share. */
  readonly peers: Peers;
  /** Peers for news and comparisons: those that read this channel. */
  readonly sampler: PeerSampler;
  /** Makes a store of a kind, at a command, or when a saved state is read. */
  readonly make: StoreMaker;
  /** Seconds since 1970 at boot: used as the wall clock until a command sets it. */
  readonly epoch: number;
  /** Options that differ from the defaults. */
  readonly config?: Partial<AntiEntropyConfig>;
  /** Further channels that this node announces, for what its comparisons and stores read. @default none */
  readonly capabilities?: readonly Channel[];
  /** Lists the replicas of each store. @default each member may hold any store @internal */
  readonly directory?: DirectoryView | undefined;
}
