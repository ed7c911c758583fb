/**
 * The options of calls of maps, sets and counters.
 * @module
 */
import { checkInteger, CONVERGENCE_MS, DAY_MS, HOUR_MS, option } from "../../core/kernel/index.ts";
import { optionError, callOptionTable } from "../../core/kernel/index.ts";
import type { AbortOptions, AbortSignalLike, OptionTable } from "../../core/kernel/index.ts";
import { SIGNAL_OPTION } from "../rings/ring-options.ts";
import type { Resolved } from "../rings/ring-options.ts";

/** Options of a write to a shared map, set or counter. */
export interface WriteOptions extends AbortOptions {
  /**
   * Other nodes that must have the write before the promise resolves. With 1, the write survives
   * the crash of any one node; a node in another zone is preferred. With `"all"`, the write waits for every replica
   * that answers within 0.75 s, and its result names the others. @default 0: resolves when the write is set on this node and on its way
   */
  readonly copies?: number | "all";
  /**
   * With `copies: "all"`, rejects with `ERR_TIMEOUT` if a replica has not confirmed the write. The write is not undone. @default false
   */
  readonly strict?: boolean;
  /**
   * Ms to wait for the copies. Then the promise rejects with `ERR_TIMEOUT`, and the write stays. In a durable map: ms to wait for the commit, before `ERR_DATABASE`.
   * @default 10000
   */
  readonly timeoutMs?: number;
}

/**
 * What a write with `copies: "all"` resolves with. Methods declare it as `WriteResult & void`, so that their promise is still a
 * `Promise<void>`, as in 0.3.
 */
export interface WriteResult {
  /** How many other replicas have confirmed the write. */
  readonly copies: number;
  /**
   * The names of the live replicas that have not confirmed it. If no replica has confirmed, it also names those that were declared
   * dead, because this node may be isolated.
   */
  readonly unconfirmed: readonly string[];
}

/** Options of a value that is set. */
export interface SetOptions extends WriteOptions {
  /**
   * Ms after which the value is deleted on all nodes. @default it
   * stays
   */
  readonly ttlMs?: number | undefined;
}

/** Options of `update` and `add`. */
export interface UpdateOptions {
  /** Ms for the whole update, with all its tries and the wait for earlier updates of the key. @default 10000 */
  readonly timeoutMs?: number;
  /** Ends the wait: the promise rejects with the signal's `reason`. The value may change all the same. @default none */
  readonly signal?: AbortSignalLike | undefined;
  /** Ms after which the new value is deleted on all nodes. @default it stays */
  readonly ttlMs?: number;
  /**
   * `update` runs its function on this node's value first, which saves a round trip unless that value is stale. The function then
   * runs again, so it must tolerate stale values. Durable maps always do this. @default false
   */
  readonly optimistic?: boolean;
}

/** Options of `latest`. */
export type ReadOptions = Omit<UpdateOptions, "ttlMs" | "optimistic">;

/** Chooses keys of a map, or elements of a set. */
export interface KeyOptions {
  /** Only those that begin with this string. The call still looks at every key. @default all */
  readonly prefix?: string;
}

/** Options of `clear`. `timeoutMs` holds for each deletion. */
export interface ClearOptions extends KeyOptions, WriteOptions {}

/** Options of `close`. */
export interface CloseOptions {
  /**
   * Whether the snapshot stays on this node's disk. `false` deletes it in any case. @default it stays
   * if the map has a policy with votes on this disk, or the snapshot store is shared; otherwise it is
   * deleted once another node confirms that it holds the map and has the latest writes
   */
  readonly keepSnapshot?: boolean;
}

export type CheckedWriteOptions = Resolved<WriteOptions, "copies" | "timeoutMs">;
export type CheckedUpdateOptions = Resolved<ReadOptions, "timeoutMs"> & {
  readonly ttlMs?: number | undefined;
  readonly optimistic?: boolean | undefined;
  readonly isTake?: boolean;
};

/** Time to live of an entry, in ms: a year. A longer one is refused. */
const MAX_TTL_MS = 365 * DAY_MS;

const signal = SIGNAL_OPTION;
// The default outlasts the detection of a dead peer in a small cluster.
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

export const WRITE_OPTIONS: OptionTable<CheckedWriteOptions> = callOptionTable<CheckedWriteOptions>(
  { copies, strict: flag, timeoutMs, signal },
  { group: "options" },
);

export const SET_OPTIONS: OptionTable<Resolved<SetOptions, "copies" | "timeoutMs">> =
  callOptionTable<Resolved<SetOptions, "copies" | "timeoutMs">>(
    { copies, strict: flag, timeoutMs, signal, ttlMs },
    { group: "options" },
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
    { group: "options" },
  );

export const CLOSE_OPTIONS: OptionTable<Resolved<CloseOptions>> = callOptionTable<
  Resolved<CloseOptions>
>({ keepSnapshot: option.unchecked("true or false", undefined) }, { group: "options" });
