/**
 * The options of a job that runs on one member, and what its function gets.
 * @module
 */
import { checkInteger, checkNames, optionError } from "../../kernel/index.ts";
import type { RingOptions } from "../ownership/ring-options.ts";

/** Options of `node.single`. `tags` and `policy` must be the same on every node. */
export interface SingleOptions extends Pick<RingOptions, "tags" | "policy"> {
  /**
   * The ring whose members vote. Jobs that share one share its beats and its record at an arbiter. It must be the same on every node
   * at all times, or the job runs once in each ring. @default the name of the job
   */
  readonly ring?: string;
  /**
   * Ms for which the job may go on after its signal was aborted, before the node reports it and another member starts the job.
   * @default 10000
   */
  readonly stopWithinMs?: number;
  /**
   * Whether the job moves to this member while it runs elsewhere, if this one comes first in its line. So jobs spread again over
   * members that come later. @default false: a running job stays
   */
  readonly rebalance?: boolean;
}

/** One run of a job, or one holding of a lock. */
export interface SingleRun {
  /** Aborts when the job must end here: the node stops or leaves, another member runs it, or this side of a cut network must not act. */
  readonly signal: AbortSignal;
  /**
   * The fencing token: greater than that of every earlier run. Under the policy `all`, only of those on this side of the network.
   * Hand it to what the job changes, which can refuse a smaller one.
   */
  readonly token: number;
}

/** The function of a job. When it returns, the job is done as long as this member lives. When it throws, it runs again after a while. */
export type SingleFunction = (run: SingleRun) => unknown;

/** @internal */
export interface ResolvedSingleOptions {
  readonly ring: RingOptions;
  readonly stopWithinMs: number;
  readonly rebalance: boolean;
}

const NAMES: Readonly<Record<keyof SingleOptions, true>> = {
  ring: true,
  tags: true,
  policy: true,
  stopWithinMs: true,
  rebalance: true,
};
// Time to finish a usual query, at the cost of a slower failover.
/** How long a job or the holder of a lock may go on after its signal was aborted. */
export const STOP_WITHIN_MS = 10_000;
const HOUR_MS = 3_600_000;

/** @throws HearsayError `ERR_OPTION` */
export function resolveSingleOptions(options: SingleOptions): ResolvedSingleOptions {
  if (typeof options !== "object" || options === null) {
    throw optionError("options", "an object", options);
  }
  checkNames(options, NAMES, "single");
  const { tags, policy, stopWithinMs = STOP_WITHIN_MS, rebalance = false } = options;
  if (typeof rebalance !== "boolean") throw optionError("rebalance", "true or false", rebalance);
  checkInteger("stopWithinMs", stopWithinMs, 0, HOUR_MS);
  const ring = { ...(tags !== undefined && { tags }), ...(policy !== undefined && { policy }) };
  return { ring, stopWithinMs, rebalance };
}
