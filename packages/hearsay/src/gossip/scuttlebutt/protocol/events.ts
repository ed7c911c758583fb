/**
 * Commands and events of the per-member state.
 * @module
 */
import type { Address } from "../../../core/kernel/index.ts";

export type StateCommand =
  /** Sets a key of this node. With a `ttlMs` of 0, the key does not expire. */
  | {
      readonly type: "set";
      readonly key: string;
      readonly value: Uint8Array;
      readonly ttlMs: number;
    }
  | { readonly type: "delete"; readonly key: string }
  /** The current addresses of the seeds. */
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

/** A key was changed or removed. */
export interface StateChanged {
  readonly type: "stateChanged";
  /** The name of the member that owns the key. */
  readonly owner: string;
  readonly key: string;
  /** The new value, or `undefined` if the key was removed. */
  readonly value: Uint8Array | undefined;
  readonly generation: number;
  readonly version: number;
  /** `set`, or the reason why the key was removed. */
  readonly reason: "set" | StateLoss;
}

/**
 * A peer has a version of this node's state that this process never wrote, so the node begins a new
 * generation.
 */
export interface StateDefended {
  readonly type: "stateDefended";
  readonly generation: number;
}
