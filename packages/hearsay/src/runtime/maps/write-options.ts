/**
 * Options of writes to maps, sets and counters.
 * @module
 */
import { checkInteger, checkNames, optionError } from "../../kernel/index.ts";
import type { AbortOptions } from "../../kernel/index.ts";

/** Options of a write to a shared map, set or counter. */
export interface WriteOptions extends AbortOptions {
  /**
   * Other nodes that must have the write before the promise resolves. With 1, the write survives
   * the crash of any one node; a node in another zone is preferred. With `"all"`, every replica can read the write afterwards; a
   * replica that is silent for 0.75 s is passed over, and a node that is alone does not wait. @default 0: resolves when the write is
   * set on this node and on its way
   */
  readonly copies?: number | "all";
  /**
   * Ms to wait for the copies. Then the promise rejects with `ERR_TIMEOUT`, and the write stays.
   * @default 10000
   */
  readonly timeoutMs?: number;
}

const WRITE_OPTIONS: Readonly<Record<keyof WriteOptions, true>> = {
  copies: true,
  timeoutMs: true,
  signal: true,
};

/** Options of a value that is set. */
export interface SetOptions extends WriteOptions {
  /**
   * Ms after which the value is deleted on all nodes. Range 1..31,536,000,000, a year. @default it
   * stays
   */
  readonly ttlMs?: number | undefined;
}

const SET_OPTIONS: Readonly<Record<keyof SetOptions, true>> = { ...WRITE_OPTIONS, ttlMs: true };
/** Time to live of an entry, in ms: a year. A longer one is refused. */
const MAX_TTL_MS = 31_536_000_000;

/** Options of a write, checked. */
export interface CheckedWriteOptions extends AbortOptions {
  readonly copies: number | "all";
  readonly timeoutMs: number;
  readonly ttlMs: number | undefined;
}

/** 10 s outlast the detection of a dead peer in a small cluster. */
const DEFAULTS: CheckedWriteOptions = { copies: 0, timeoutMs: 10_000, ttlMs: undefined };

/** @throws HearsayError `ERR_OPTION` */
export function checkWriteOptions(asked: WriteOptions | undefined): CheckedWriteOptions {
  if (asked === undefined) return DEFAULTS;
  checkNames(asked, WRITE_OPTIONS, "options");
  return checked(asked);
}

/** The same for a value that can have a time to live. @throws HearsayError `ERR_OPTION` */
export function checkSetOptions(asked: SetOptions | undefined): CheckedWriteOptions {
  if (asked === undefined) return DEFAULTS;
  checkNames(asked, SET_OPTIONS, "options");
  return checked(asked);
}

function checked({ copies, timeoutMs, ttlMs, signal }: SetOptions): CheckedWriteOptions {
  if (typeof copies === "string" && copies !== "all") {
    throw optionError("copies", 'a whole number, or "all"', copies);
  }
  if (copies !== undefined && copies !== "all") checkInteger("copies", copies, 0, 4096);
  if (timeoutMs !== undefined) checkInteger("timeoutMs", timeoutMs, 1, 3_600_000);
  if (ttlMs !== undefined) checkTtl(ttlMs);
  return {
    copies: copies ?? DEFAULTS.copies,
    timeoutMs: timeoutMs ?? DEFAULTS.timeoutMs,
    ttlMs,
    signal,
  };
}

/** @throws HearsayError `ERR_OPTION` */
export function checkTtl(ttlMs: number): void {
  checkInteger("ttlMs", ttlMs, 1, MAX_TTL_MS);
}
