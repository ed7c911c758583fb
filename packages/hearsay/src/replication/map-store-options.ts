/**
 * The options of a map's store.
 * @module
 */
import type { CrdtLimits } from "../crdt/index.ts";
import type { ByteLimits } from "./map-room.ts";

/** The same for all maps of a node. */
export interface MapStoreConfig extends ByteLimits {
  /** Limits that differ from the defaults. */
  readonly limits: Partial<CrdtLimits>;
  /** How far clocks may differ, in ms. */
  readonly maxDriftMs: number;
  /** How long deleted keys are remembered, in ms. */
  readonly forgetAfterMs: number;
}

/** What one store is made from: plain data. */
export interface MapStoreOptions extends MapStoreConfig {
  /** Names the writes of this run of this node. Never used before, never used again. */
  readonly replica: string;
  /** Whether the application waits for what other nodes have, until the mutation `takeUp`. @default false */
  readonly searches?: boolean;
}
