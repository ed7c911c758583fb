/**
 * Commands and events of updates.
 * @module
 */
import type { Thrown } from "../../../core/kernel/index.ts";
import { MAP_RING_PREFIX } from "../../agreement/protocol/index.ts";
import type { SwapResult } from "./compare-and-swap.ts";
import type { UpdateCall } from "./update-turns.ts";

/** The name of the tenant. */
export const UPDATES = "hearsay.updates";
/** The ring of a map has this prefix before the name of its store. */
export const GROUP_PREFIX: string = MAP_RING_PREFIX;

/** What the host knows of the time. Only commands that carry it lead to decisions. */
export interface HostTime {
  readonly wallMs: number;
  /** When the node last joined, or woke from a long pause; `undefined` until it has read what arrived during that pause. */
  readonly cameAt: number | undefined;
}

export type UpdatesCommand = { readonly store: string } & (
  | { readonly type: "call"; readonly call: UpdateCall; readonly time: HostTime }
  /** Drops a call that is not decided yet. */
  | { readonly type: "cancel"; readonly key: string; readonly id: number }
  /** The answer to `updatesDue`. */
  | { readonly type: "resume"; readonly time: HostTime }
  /** The map has ended its search. `updatesCurrent` follows if its ring is open. */
  | { readonly type: "ready" }
  /** The answer to `snapshotWanted`: the changes of the store that its snapshot has. */
  | { readonly type: "stored"; readonly changes: number }
  /** The node is about to leave the ring: publishes the writes that are no records yet. */
  | { readonly type: "flush" }
);

/** A call has failed. If it has not run, the caller asks again. */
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
  /** The call is invalid, or the map has no room for its value. */
  readonly error?: Thrown;
}

export type UpdatesEvent =
  | UpdateSettled
  /** Asks for `resume` in the next event-loop iteration, so that calls share a batch and the node reads its sockets. */
  | { readonly type: "updatesDue"; readonly store: string }
  /** The store has all updates that this node can know to be committed. */
  | { readonly type: "updatesCurrent"; readonly store: string }
  /** The map continues in a new ring without the rows of these replicas. */
  | { readonly type: "updatesMissing"; readonly store: string; readonly names: readonly string[] }
  /** `take` has refused a value of another epoch, for the first time in this epoch. */
  | { readonly type: "takeRefused"; readonly store: string }
  /** With `isUrgent`, the snapshot must not wait for its interval. */
  | { readonly type: "snapshotWanted"; readonly store: string; readonly isUrgent: boolean };
