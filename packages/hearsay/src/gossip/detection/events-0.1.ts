/**
 * The detector's events as programs written for 0.1 expect them. Each follows a `judgement`.
 * @module
 */
import { assertNever } from "../../core/kernel/index.ts";
import type { Consensus, Heard, JudgementEvent, JudgementFacts, Silent, Told } from "./events.ts";

interface FormerEventOf<Type extends string, Reason> extends JudgementFacts<Reason> {
  readonly type: Type;
}

/**
 * @deprecated Use `JudgementEvent`, which precedes each of these events with the same information.
 *   `restored` corresponds to its state `alive`.
 */
export type DetectionEvent =
  | FormerEventOf<"suspected", Silent>
  | FormerEventOf<"failed", Silent | Consensus | Told>
  | FormerEventOf<"restored", Heard>;

/** The event that 0.1 emitted for the same change. */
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
