/**
 * A cluster observed from outside, with the same questions for SWIM and for other detectors.
 * @module
 */
import type { JudgementEvent } from "hearsay/detection";
import type { Sfc32 } from "hearsay/kernel";
import type { MembershipEvent } from "hearsay/membership";
import type { World } from "hearsay/sim";

/** The event of another detector, in the form of membership's events. */
export interface DetectorVerdict {
  readonly type: "suspect" | "fail" | "alive";
  readonly reason: JudgementEvent["reason"];
}

/** An event of a node about a member. */
export interface ObservedEvent<E = MembershipEvent> {
  readonly at: number;
  readonly node: string;
  readonly about: string;
  readonly event: E;
}

export type ClusterVerdict = ObservedEvent<MembershipEvent | DetectorVerdict>;

export interface WatchedCluster {
  readonly world: World;
  /** Random numbers of the experiment itself, for example for crashes. */
  readonly rng: Sfc32;
  /** Nodes whose process runs. */
  readonly live: readonly string[];
  /** The members that `node` sees, without itself. */
  view(node: string): ReadonlySet<string>;
  /** How many of these nodes see `about` as a member. */
  knowing(about: string, nodes: readonly string[]): number;
  /** Calls `listener` for every event about a member. There is only one listener at a time. */
  listen(listener: ((observed: ClusterVerdict) => void) | undefined): void;
  /** Lets all members begin their probe rounds at the same moments, if they have rounds. */
  alignProbes?(intervalMs: number): void;
  /** Restarts a crashed node, and lets it join through another. */
  comeBack(name: string, via: string): void;
}
