/**
 * The options of a job that runs on one member, and what its function gets.
 * @module
 */
import { HOUR_MS, option, callOptionTable, SECOND_MS } from "../../core/kernel/index.ts";
import type { OptionTable } from "../../core/kernel/index.ts";
import { POLICY_OPTION, RING_NAME_OPTION, TAGS_OPTION } from "../rings/ring-options.ts";
import type { Resolved, RingOptions } from "../rings/ring-options.ts";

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
  /** Aborts when the job must end here: the node stops or leaves, another member runs it, or this side of a partition must not act. */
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
export type ResolvedSingleOptions = Resolved<SingleOptions, "stopWithinMs" | "rebalance">;

/**
 * How long a job or the holder of a lock may continue after its signal was aborted: time to finish
 * a usual query, at the cost of a slower failover.
 */
export const STOP_WITHIN_MS: number = 10 * SECOND_MS;

export const SINGLE_OPTIONS: OptionTable<ResolvedSingleOptions> =
  callOptionTable<ResolvedSingleOptions>(
    {
      ring: option.orNull(RING_NAME_OPTION),
      tags: TAGS_OPTION,
      policy: POLICY_OPTION,
      stopWithinMs: option.integer(0, HOUR_MS, STOP_WITHIN_MS),
      rebalance: option.boolean(false),
    },
    { group: "single" },
  );
