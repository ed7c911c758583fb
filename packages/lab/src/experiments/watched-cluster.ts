/**
 * The interface through which experiments observe a cluster from outside. It is the same for SWIM
 * and for the other failure detectors.
 * @module
 */
import type { JudgementEvent, MembershipEvent } from "hearsay";
import type { Sfc32 } from "hearsay/kernel";
import type { World } from "hearsay/sim";

/** An event of a detector other than SWIM, converted to the form of a membership event. */
export interface DetectorVerdict {
  readonly type: "suspect" | "fail" | "alive";
  readonly reason: JudgementEvent["reason"];
}

/** An event that a node has emitted about a member. */
export interface ObservedEvent<E = MembershipEvent> {
  readonly at: number;
  readonly node: string;
  readonly about: string;
  readonly event: E;
}

export type ClusterVerdict = ObservedEvent<MembershipEvent | DetectorVerdict>;

export interface WatchedCluster {
  readonly world: World;
  /** The random number generator for the experiment's own choices, such as which nodes crash. */
  readonly rng: Sfc32;
  /** The nodes whose process is running. */
  readonly live: readonly string[];
  /** Returns the members that `node` sees, excluding the node itself. */
  view(node: string): ReadonlySet<string>;
  /** Counts how many of `nodes` consider `about` a member. */
  knowing(about: string, nodes: readonly string[]): number;
  /** Calls `listener` for every event about a member. There is only one listener at a time. */
  listen(listener: ((observed: ClusterVerdict) => void) | undefined): void;
  /**
   * Makes all members start their probe rounds at the same moments. It is absent if the detector
   * has no probe rounds.
   */
  alignProbes?(intervalMs: number): void;
  /** Restarts a crashed node, and lets it join through the node `via`. */
  comeBack(name: string, via: string): void;
}
