/**
 * What a node reports of a ring, for programs, metrics and the doctor.
 * @module
 */
import type { Group } from "../agreement/group.ts";

/** Why a ring or a job has halted at this node. */
export interface RingHalt {
  /** The same word as in `received` of `ERR_NO_OWNER`, such as `minority`. */
  readonly why: string;
  /** The reason, for people to read. */
  readonly words: string;
  /** What an operator can do. */
  readonly cure: string;
  /** Members whose return, or removal by `forceLeave`, would end it. */
  readonly missing: readonly string[];
  /** How long it has lasted. */
  readonly forMs: number;
}

/** A ring that a node has open. */
export interface RingView {
  /** The name that the ring was opened with. */
  readonly name: string;
  /** `all`, `majority`, `oldest`, `none`, `arbiter`, or `quorum 3`. */
  readonly policy: string;
  /** The member that renews leases and gives out jobs. Under `all`, there is one only if the ring has jobs or ticks. */
  readonly coordinator: string | undefined;
  /** The agreed members that vote, the oldest first. */
  readonly voters: readonly string[];
  /** `undefined` while the ring works here. */
  readonly halt: RingHalt | undefined;
}

/** @internal */
export function ringViewOf(group: Group, forMs: number): RingView {
  const { name, options, state } = group;
  const voters = state?.ledger?.members.filter(({ isVoter }) => isVoter) ?? [];
  return {
    name,
    policy: typeof options.rule === "number" ? `quorum ${options.rule}` : options.rule,
    coordinator: state?.coordinator,
    voters: voters.map((voter) => voter.name),
    halt: group.isHalted ? { ...group.halt, forMs } : undefined,
  };
}
