/**
 * The options of waiting for a replica's first copy.
 * @module
 */
import type { AbortOptions } from "../../core/kernel/index.ts";

/** Options of the `ready` method of maps, sets, counters, stores and presence rooms. */
export interface ReadyOptions extends AbortOptions {
  /** Rejects instead of resolving with a copy that may be incomplete. @default false */
  readonly complete?: boolean;
}
