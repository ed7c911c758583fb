/**
 * The options of the methods of maps, sets and counters.
 * @module
 */
import {
  checkInteger,
  CONVERGENCE_MS,
  DAY_MS,
  HOUR_MS,
  option,
  optionError,
  callOptionTable,
} from "../../../core/kernel/index.ts";
import type { AbortOptions, AbortSignalLike, OptionTable } from "../../../core/kernel/index.ts";
import { SIGNAL_OPTION } from "../../../runtime/options/option-helpers.ts";
import type { Resolved } from "../../../runtime/options/option-helpers.ts";

/** Options of a write to a replicated map, set or counter. */
export interface WriteOptions extends AbortOptions {
  /**
   * The number of other replicas that must confirm the write before the promise resolves. With 1,
   * the write survives the crash of any one node, and a replica in another zone is preferred. With
   * `"all"`, the write waits up to 0.75 s for every replica, and the result names the replicas that
   * have not confirmed.
   * @default 0: resolves as soon as this node has the write
   */
  readonly copies?: number | "all";
  /**
   * With `copies: "all"`, rejects with `ERR_TIMEOUT` if a replica has not confirmed the write. The
   * write is not undone.
   * @default false
   */
  readonly strict?: boolean;
  /**
   * Milliseconds to wait for the `copies`, after which the promise rejects with `ERR_TIMEOUT`. The
   * write is not undone. In a durable map, it limits the wait for the commit, and the error is
   * `ERR_DATABASE`.
   * @default 10000
   */
  readonly timeoutMs?: number;
}

/** The result of a write with `copies: "all"`. */
export interface WriteResult {
  /** The number of other replicas that have confirmed the write. */
  readonly copies: number;
  /**
   * The names of the live replicas that have not confirmed the write. If no replica has confirmed
   * it, the list also includes the replicas that were declared dead, because this node may be
   * isolated.
   */
  readonly unconfirmed: readonly string[];
}

/** Options of `map.set` and `set.add`. */
export interface SetOptions extends WriteOptions {
  /**
   * Milliseconds after which the value expires on all nodes.
   * @default no expiry
   */
  readonly ttlMs?: number | undefined;
}

/** Options of `update` and `add`. */
export interface UpdateOptions {
  /**
   * The timeout of the whole update in milliseconds, including retries and the wait for earlier
   * updates of the key.
   * @default 10000
   */
  readonly timeoutMs?: number;
  /**
   * Cancels the wait, so that the promise rejects with the signal's `reason`. The update may still
   * be applied.
   * @default none
   */
  readonly signal?: AbortSignalLike | undefined;
  /**
   * Milliseconds after which the new value expires on all nodes. Without this option, `add` keeps
   * the key's expiry, and `update` removes it.
   * @default no new expiry
   */
  readonly ttlMs?: number;
  /**
   * Makes `update` try its function on the local value first, which saves a round trip if that
   * value is current. If the value is stale, the function runs again, so it must tolerate stale
   * values. Durable maps always work this way.
   * @default false
   */
  readonly optimistic?: boolean;
}

/** Options of `latest` and `take`. */
export type ReadOptions = Omit<UpdateOptions, "ttlMs" | "optimistic">;

/** Selects keys of a map or elements of a set. */
export interface KeyOptions {
  /**
   * Selects only the keys that start with this string.
   * @default all keys
   */
  readonly prefix?: string;
}

/** Options of `clear`. `timeoutMs` applies to each deletion separately. */
export interface ClearOptions extends KeyOptions, WriteOptions {}

/** Options of `close`. */
export interface CloseOptions {
  /**
   * Whether the map's snapshot stays on this node's disk. With `false`, the snapshot is always
   * deleted, even if it is the only copy of the latest writes.
   * @default kept if this disk has votes of the map's policy or the snapshot store is shared;
   *   otherwise deleted at least 10 s later, when two other replicas have confirmed the map
   */
  readonly keepSnapshot?: boolean;
}

export type CheckedWriteOptions = Resolved<WriteOptions, "copies" | "timeoutMs">;
export type CheckedUpdateOptions = Resolved<ReadOptions, "timeoutMs"> & {
  readonly ttlMs?: number | undefined;
  readonly optimistic?: boolean | undefined;
  readonly isTake?: boolean;
};

/**
 * The longest time to live of an entry, in milliseconds (one year). A larger `ttlMs` is refused.
 */
const MAX_TTL_MS = 365 * DAY_MS;

const signal = SIGNAL_OPTION;
// The default is longer than a small cluster needs to detect a dead peer.
const timeoutMs = option.integer<number>(1, HOUR_MS, 2 * CONVERGENCE_MS);
const ttlMs = option.integer<number | undefined>(1, MAX_TTL_MS, undefined);
const prefix = option.rule<string>("text", (value) => typeof value === "string", "");
const flag = option.rule<boolean | undefined>(
  "true or false",
  (value) => typeof value === "boolean",
  undefined,
);
const copies = option.parsed<number | "all">(
  'a whole number in 0..4096, or "all"',
  (name, value) => {
    if (value === "all") return value;
    if (typeof value === "string") throw optionError(name, 'a whole number, or "all"', value);
    checkInteger(name, value, 0, 4096);
    return value as number;
  },
  0,
);

function checkStrict(options: CheckedWriteOptions): void {
  if (options.strict === true && options.copies !== "all")
    throw optionError("copies", '"all", because `strict` is set', options.copies);
}

export const WRITE_OPTIONS: OptionTable<CheckedWriteOptions> = callOptionTable<CheckedWriteOptions>(
  { copies, strict: flag, timeoutMs, signal },
  { group: "options", check: checkStrict },
);

export const SET_OPTIONS: OptionTable<Resolved<SetOptions, "copies" | "timeoutMs">> =
  callOptionTable<Resolved<SetOptions, "copies" | "timeoutMs">>(
    { copies, strict: flag, timeoutMs, signal, ttlMs },
    { group: "options", check: checkStrict },
  );

export const READ_OPTIONS: OptionTable<Resolved<ReadOptions, "timeoutMs">> = callOptionTable<
  Resolved<ReadOptions, "timeoutMs">
>({ timeoutMs: option.orNull(timeoutMs), signal }, { group: "options" });

export const UPDATE_OPTIONS: OptionTable<Resolved<UpdateOptions, "timeoutMs">> = callOptionTable<
  Resolved<UpdateOptions, "timeoutMs">
>({ timeoutMs: option.orNull(timeoutMs), signal, ttlMs, optimistic: flag }, { group: "options" });

export const KEY_OPTIONS: OptionTable<Required<KeyOptions>> = callOptionTable<Required<KeyOptions>>(
  { prefix },
  { group: "options" },
);

export const CLEAR_OPTIONS: OptionTable<Resolved<ClearOptions, "prefix" | "copies" | "timeoutMs">> =
  callOptionTable<Resolved<ClearOptions, "prefix" | "copies" | "timeoutMs">>(
    { prefix, copies, strict: flag, timeoutMs, signal },
    { group: "options", check: checkStrict },
  );

export const CLOSE_OPTIONS: OptionTable<Resolved<CloseOptions>> = callOptionTable<
  Resolved<CloseOptions>
>({ keepSnapshot: option.unchecked("true or false", undefined) }, { group: "options" });
