/**
 * The steps from one event to the next: a round of a crowd; in a cluster, a message or a fault.
 * @module
 */
import type { Run } from "./run.ts";

/** The step of the slider: events within this time are one step. */
const SAME_MS = 10;
/** The pictures show an event this long after it has happened. */
const SHOWN_MS = 1;

export function stepFrom(run: Run, at: number, direction: -1 | 1): number {
  const within = (time: number): number => Math.min(run.endsAt, Math.max(0, time));
  if (run.type === "crowd") return within(Math.floor(at) + direction);
  const reports = run.views.filter(({ at: time, text }) => time > 0 && text !== "");
  const times = [...reports, ...run.marks].map((one) => one.at + SHOWN_MS);
  const next =
    direction > 0
      ? times.filter((time) => time > at + SAME_MS).toSorted((a, b) => a - b)[0]
      : times.filter((time) => time < at - SAME_MS).toSorted((a, b) => b - a)[0];
  return within(next ?? (direction > 0 ? run.endsAt : 0));
}
