/**
 * Commands and events of updates.
 * @module
 */
import type { Thrown } from "../../../core/kernel/index.ts";
import { MAP_RING_PREFIX } from "../../agreement/protocol/index.ts";
import type { SwapResult } from "./compare-and-swap.ts";
import type { UpdateCall } from "./update-turns.ts";

/** The name under which this protocol is registered as a tenant of the node. */
export const UPDATES = "hearsay.updates";
/** The name of a map's ring is this prefix followed by the name of the map's store. */
export const GROUP_PREFIX: string = MAP_RING_PREFIX;

/** Time information from the host. The leader makes decisions only on commands that carry it. */
export interface HostTime {
  readonly wallMs: number;
  /**
   * The time at which the node last joined, or resumed after a long pause. It is `undefined` until
   * the node has processed the packets that arrived during that pause.
   */
  readonly cameAt: number | undefined;
}

export type UpdatesCommand = { readonly store: string } & (
  | { readonly type: "call"; readonly calls: readonly UpdateCall[]; readonly time: HostTime }
  /** Drops a call that is not decided yet. */
  | { readonly type: "cancel"; readonly key: string; readonly id: number }
  /** The answer to `updatesDue`. */
  | { readonly type: "resume"; readonly time: HostTime }
  /**
   * Reports that the map has finished its search. If the map's ring is open, `updatesCurrent` is
   * emitted later.
   */
  | { readonly type: "ready" }
  /**
   * The answer to `snapshotWanted`, with the number of the store's changes that its snapshot
   * contains.
   */
  | { readonly type: "stored"; readonly changes: number }
  /** Publishes the writes that are not yet records, because the node is about to leave the ring. */
  | { readonly type: "flush" }
);

/** The reason why a call has failed. If the call has not run, the caller retries it. */
export interface UpdateRefusal {
  readonly code: "ERR_NO_OWNER" | "ERR_UNANSWERED";
  readonly message: string;
  readonly hasRun: boolean;
}

export interface UpdateSettled {
  readonly type: "updateSettled";
  readonly id: number;
  readonly answer?: SwapResult | number | null;
  readonly refusal?: UpdateRefusal;
  /** Set if the call is invalid, or the map has no capacity for its value. */
  readonly error?: Thrown;
}

export type UpdatesEvent =
  | UpdateSettled
  /**
   * Asks for `resume` in the next event-loop iteration, so that calls share a batch and the node
   * can read its sockets in between.
   */
  | { readonly type: "updatesDue"; readonly store: string }
  /** The store has all updates that this node can know to be committed. */
  | { readonly type: "updatesCurrent"; readonly store: string }
  /** The map continues in a new ring without the rows of these replicas. */
  | { readonly type: "updatesMissing"; readonly store: string; readonly names: readonly string[] }
  /**
   * `take` has refused a value that was written in another epoch. This event is emitted once per
   * epoch.
   */
  | { readonly type: "takeRefused"; readonly store: string }
  /**
   * Asks the host to save a snapshot. With `isUrgent`, the host must not wait for the regular
   * snapshot interval.
   */
  | { readonly type: "snapshotWanted"; readonly store: string; readonly isUrgent: boolean };
