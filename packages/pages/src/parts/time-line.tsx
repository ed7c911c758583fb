/**
 * The events, one line each, with a time and a dot whose colour shows how serious the event is.
 * @module
 */
import { clockTime } from "./duration.ts";
import { Unbroken } from "./unbroken.tsx";

export type Tone = "well" | "suspect" | "dead" | "calm";

export interface TimeLineEntry {
  /** The time of the event, or `undefined` if it is unknown. */
  readonly at: number | undefined;
  readonly tone: Tone;
  /** The main text. It is omitted for a minor step, which has only details. */
  readonly text?: string;
  readonly detail?: string;
}

export function TimeLine({ entries, now }: { entries: readonly TimeLineEntry[]; now: number }) {
  return (
    <ol class="time-line">
      {entries.map(({ at, tone, text, detail }, i) => (
        <li key={i} class={text === undefined ? "step" : ""}>
          {at === undefined ? (
            <span />
          ) : (
            <time dateTime={new Date(at).toISOString()}>{clockTime(at, now)}</time>
          )}
          <i class={tone} aria-hidden="true" />
          <span>
            {text !== undefined && <Unbroken text={text} />}
            {detail !== undefined && (
              <small>
                <Unbroken text={detail} />
              </small>
            )}
          </span>
        </li>
      ))}
    </ol>
  );
}
