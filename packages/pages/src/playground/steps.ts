/**
 * Steps from one event of a run to the next. In a crowd, a step is one round. In a cluster, a step
 * leads to the next report of a node or the next fault.
 * @module
 */
import type { Run } from "./run.ts";

/** The resolution of the slider. Events within this time count as one step. */
const SAME_MS = 10;
/** A step lands this long after an event, so that the pictures show the event. */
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
