/**
 * The detector's events in the form that programs written for version 0.1 expect. Each of these
 * events is emitted after a `judgement` event.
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

/** Returns the event that version 0.1 emitted for the same change. */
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
