/**
 * What a detector reports about members.
 * @module
 */
import { assertNever } from "../kernel/index.ts";
import type { DetectorName } from "./config.ts";

interface Facts<Reason> {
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
interface JudgementOf<State extends string, Reason> extends Facts<Reason> {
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

interface FormerEventOf<Type extends string, Reason> extends Facts<Reason> {
  readonly type: Type;
}

/** @deprecated Each follows a `JudgementEvent` that says the same; `restored` is its state `alive`. */
export type DetectionEvent =
  | FormerEventOf<"suspected", Silent>
  | FormerEventOf<"failed", Silent | Consensus | Told>
  | FormerEventOf<"restored", Heard>;

/** The event that c5a98ea emitted for the same change. */
export function formerEvent({
  detector,
  name,
  silentMs,
  ...judged
}: JudgementEvent): DetectionEvent {
  const facts = { detector, name, silentMs };
  switch (judged.state) {
    case "suspected":
      return { type: "suspected", ...facts, reason: judged.reason };
    case "failed":
      return { type: "failed", ...facts, reason: judged.reason };
    case "alive":
      return { type: "restored", ...facts, reason: judged.reason };
    default:
      return assertNever(judged);
  }
}
