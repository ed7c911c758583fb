/**
 * Commands and events of the state of nodes.
 * @module
 */
import type { Address } from "../../../core/kernel/index.ts";

export type StateCommand =
  /** A key of our own; `ttlMs` of 0 for one that stays. */
  | {
      readonly type: "set";
      readonly key: string;
      readonly value: Uint8Array;
      readonly ttlMs: number;
    }
  | { readonly type: "delete"; readonly key: string }
  /** Where the seeds are now. */
  | { readonly type: "seeds"; readonly addresses: readonly Address[] };

/** Why a key no longer has a value. */
export type StateLoss =
  /** The key's owner has deleted it. */
  | "deleted"
  /** The key has expired. */
  | "expired"
  /** The key's owner has restarted without it. */
  | "restarted"
  /** The key's owner has failed, has left, or was forgotten. */
  | "memberGone";

/** A key has another value, or none. */
export interface StateChanged {
  readonly type: "stateChanged";
  /** Name of the member that owns the key. */
  readonly owner: string;
  readonly key: string;
  /** `undefined` where it has none any more. */
  readonly value: Uint8Array | undefined;
  readonly generation: number;
  readonly version: number;
  /** `set`, or why it is gone. */
  readonly reason: "set" | StateLoss;
}

/**
 * A peer has a version of this node's state that this run never wrote, so the node begins a new
 * generation.
 */
export interface StateDefended {
  readonly type: "stateDefended";
  readonly generation: number;
}
