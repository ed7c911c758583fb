/**
 * The options for waiting until a replica has its first copy of the data.
 * @module
 */
import type { AbortOptions } from "../../core/kernel/index.ts";

/** Options of the `ready` method of maps, sets, counters, stores and presence rooms. */
export interface ReadyOptions extends AbortOptions {
  /** Rejects instead of resolving with a copy that may be incomplete. @default false */
  readonly complete?: boolean;
}

export const READY_NAMES: Record<keyof ReadyOptions, true> = { complete: true, signal: true };
