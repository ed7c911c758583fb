/**
 * The status of a ring, as a node reports it to programs, metrics and the doctor.
 * @module
 */
import type { Group } from "../../agreement/api/group.ts";
import { policyName } from "../../agreement/api/ring-options.ts";

/** Why a ring or a job is unavailable on this node. */
export interface RingHalt {
  /**
   * A short code for the reason, such as `minority`. `ERR_NO_OWNER` has the same code in
   * `received`.
   */
  readonly why: string;
  /** The reason as an English sentence. */
  readonly words: string;
  /** What an operator can do to restore service. */
  readonly cure: string;
  /** The members whose return, or removal with `forceLeave`, would restore service. */
  readonly missing: readonly string[];
  /** How long the ring or job has been unavailable, in milliseconds. */
  readonly forMs: number;
}

/** The status of a ring that a node has open. */
export interface RingView {
  /** The name of the ring. */
  readonly name: string;
  /**
   * The ring's policy as a string, such as `all`, `majority`, `listed-majority`, `oldest`, `none`,
   * `arbiter` or `quorum 3`. A ring without a policy or a database shows `all` while it only assigns
   * keys, and `listed-majority` once it has jobs or ticks.
   */
  readonly policy: string;
  /**
   * The leader, which renews leases and assigns jobs. With the policy `"all"`, a ring has a leader
   * only if it has jobs or ticks.
   */
  readonly coordinator: string | undefined;
  /** The agreed voting members, oldest first. */
  readonly voters: readonly string[];
  /** Why the ring is unavailable, or `undefined` while it works on this node. */
  readonly halt: RingHalt | undefined;
}

/** Returns the name of the policy that is in effect. */
export function policyOf({ options, isDormant }: Group): string {
  return isDormant && !options.isStrict ? "all" : policyName(options.policy);
}

export function ringViewOf(group: Group, forMs: number): RingView {
  const { name, state } = group;
  const voters = state?.replicated?.members.filter(({ isVoter }) => isVoter) ?? [];
  return {
    name,
    policy: policyOf(group),
    coordinator: state?.role.leader,
    voters: voters.map((voter) => voter.name),
    halt: group.isHalted ? { ...group.halt, forMs } : undefined,
  };
}
