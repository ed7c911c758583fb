/**
 * The options of a job that runs on one member, and the argument of its function.
 * @module
 */
import { HOUR_MS, option, callOptionTable, SECOND_MS } from "../../../core/kernel/index.ts";
import type { OptionTable } from "../../../core/kernel/index.ts";
import { RING_NAME_OPTION, TAGS_OPTION } from "../../agreement/api/ring-options.ts";
import { POLICY_OPTION } from "../../../runtime/options/policy-option.ts";
import type { RingOptions } from "../../agreement/api/ring-options.ts";
import type { Resolved } from "../../../runtime/options/option-helpers.ts";

/** Options of `node.single`. `tags` and `policy` must be the same on every node. */
export interface SingleOptions extends Pick<RingOptions, "tags" | "policy"> {
  /**
   * The name of the ring whose members elect the runner. Jobs that share a ring also share its
   * heartbeats and its arbiter record. Use the same ring on every node at all times, because the
   * job otherwise runs once in each ring.
   * @default the name of the job
   */
  readonly ring?: string;
  /**
   * Milliseconds that the job may keep running after its signal aborts. After that time, the node
   * reports the job and another member starts it, even if the function is still running.
   * @default no limit: the node reports the job after 10 s, and keeps it until the function returns, the node loses its lease, or the node shuts down
   */
  readonly stopWithinMs?: number;
  /**
   * Whether a job that is running elsewhere moves to this member when this member is the job's
   * preferred owner. Use it to spread jobs over members that join later.
   * @default false: a running job does not move
   */
  readonly rebalance?: boolean;
}

/** The argument of a job's function or a lock's function. */
export interface SingleRun {
  /**
   * Aborts when the work must stop on this node: the node stops or leaves, another member takes
   * over, or the policy does not let this side of a partition continue.
   */
  readonly signal: AbortSignal;
  /**
   * The fencing token, which is greater than the token of every earlier run. With the policy
   * `"all"`, tokens are ordered only within one side of a partition. Pass the token to the system
   * that you write to, so that the system can reject smaller tokens.
   */
  readonly token: number;
}

/**
 * The function of a job. If the function returns, the job does not run again until it moves to
 * another member. If the function throws, it is retried after a delay.
 */
export type SingleFunction = (run: SingleRun) => unknown;

export type ResolvedSingleOptions = Resolved<SingleOptions, "rebalance">;

/**
 * The time after which a job or the holder of a lock that ignores its aborted signal is reported.
 * This allows a typical query to finish.
 */
export const STOP_WITHIN_MS: number = 10 * SECOND_MS;

export const SINGLE_OPTIONS: OptionTable<ResolvedSingleOptions> =
  callOptionTable<ResolvedSingleOptions>(
    {
      ring: option.orNull(RING_NAME_OPTION),
      tags: TAGS_OPTION,
      policy: POLICY_OPTION,
      stopWithinMs: option.integer(0, HOUR_MS, undefined),
      rebalance: option.boolean(false),
    },
    { group: "single" },
  );
