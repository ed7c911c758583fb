/**
 * The events with which a failure detector reports on members.
 * @module
 */
import type { DetectorName } from "./config.ts";

export interface JudgementFacts<Reason> {
  readonly detector: DetectorName;
  /** The member's name. */
  readonly name: string;
  /** Milliseconds without a new heartbeat, excluding this node's own pauses. */
  readonly silentMs: number;
  readonly reason: Reason;
}

/**
 * The member was silent for too long. `level` is the silence in milliseconds, or φ with the `phi`
 * detector.
 */
export interface Silent {
  readonly type: "silent";
  readonly level: number;
  readonly limit: number;
}

/** This node and all members that it does not suspect find the member silent. */
export interface Consensus {
  readonly type: "consensus";
  readonly voters: number;
}

/** This node finds the member silent, and another node reports a consensus. */
export interface Told {
  readonly type: "told";
  readonly by: string;
}

/** A newer heartbeat from the member has arrived. */
export interface Heard {
  readonly type: "heard";
}

/** The second failure detector has changed its verdict on a member. */
interface JudgementOf<State extends string, Reason> extends JudgementFacts<Reason> {
  readonly type: "judgement";
  /** The member's new state. */
  readonly state: State;
}

/** The detector has changed its judgement of a member. */
export type JudgementEvent =
  /**
   * The member is silent, and other members are being consulted. Only `gems` reports this state.
   */
  | JudgementOf<"suspected", Silent>
  | JudgementOf<"failed", Silent | Consensus | Told>
  /** A new heartbeat has arrived from a member that was suspected or had failed. */
  | JudgementOf<"alive", Heard>;
