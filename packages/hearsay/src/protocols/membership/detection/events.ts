/**
 * What a detector reports about members.
 * @module
 */
import type { DetectorName } from "./config.ts";

export interface JudgementFacts<Reason> {
  readonly detector: DetectorName;
  /** The member's name. */
  readonly name: string;
  /** Time without a newer heartbeat, excluding this node's own pauses. */
  readonly silentMs: number;
  readonly reason: Reason;
}

/** It was silent for too long: `level` is ms, or φ. */
export interface Silent {
  readonly type: "silent";
  readonly level: number;
  readonly limit: number;
}

/** All members that this node does not suspect find it silent, and so does this node. */
export interface Consensus {
  readonly type: "consensus";
  readonly voters: number;
}

/** This node finds it silent, and another node reports a consensus. */
export interface Told {
  readonly type: "told";
  readonly by: string;
}

/** A newer heartbeat of it has come. */
export interface Heard {
  readonly type: "heard";
}

/** The second failure detector has changed its verdict about a member. */
interface JudgementOf<State extends string, Reason> extends JudgementFacts<Reason> {
  readonly type: "judgement";
  /** The member's new state. */
  readonly state: State;
}

/** The detector has changed its judgement of a member. */
export type JudgementEvent =
  /** It is silent, and the others are asked. Only `gems` reports it. */
  | JudgementOf<"suspected", Silent>
  | JudgementOf<"failed", Silent | Consensus | Told>
  /** Something newer has come from a member that was suspected or had failed. */
  | JudgementOf<"alive", Heard>;
