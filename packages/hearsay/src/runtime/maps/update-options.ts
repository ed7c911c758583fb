/**
 * The options of `update` and `add`.
 * @module
 */
import { checkInteger, checkNames, checkSignal } from "../../kernel/index.ts";
import type { AbortSignalLike } from "../../kernel/index.ts";
import { checkTtl } from "./write-options.ts";

/** Options of `update` and `add`. */
export interface UpdateOptions {
  /** Ms for the whole update, with all its tries and the wait for earlier updates of the key. @default 10000 */
  readonly timeoutMs?: number;
  /** Ends the wait: the promise rejects with the signal's `reason`. The value may change all the same. @default none */
  readonly signal?: AbortSignalLike | undefined;
  /** Ms after which the new value is deleted on all nodes. Range 1..31,536,000,000. @default it stays */
  readonly ttlMs?: number;
}

/** Options of `latest`. */
export type ReadOptions = Omit<UpdateOptions, "ttlMs">;

/** The same as for the copies of a write. */
export const UPDATE_TIMEOUT_MS = 10_000;

const NAMES: Readonly<Record<keyof UpdateOptions, true>> = {
  timeoutMs: true,
  signal: true,
  ttlMs: true,
};

/** @throws HearsayError `ERR_OPTION` */
export function checkUpdateOptions(options: UpdateOptions): void {
  checkNames(options, NAMES, "options");
  checkInteger("timeoutMs", options.timeoutMs ?? UPDATE_TIMEOUT_MS, 1, 3_600_000);
  checkSignal(options.signal);
  if (options.ttlMs !== undefined) checkTtl(options.ttlMs);
}
