/**
 * Shows why one node sees another node in its current state.
 * @module
 */
import { useEffect, useState } from "preact/hooks";
import { explainAt } from "./scenario-worker.ts";

export interface ReasonsProps {
  readonly observer: string;
  readonly about: string;
  readonly at: number;
  readonly scenario: string;
  readonly isPlaying: boolean;
}

/** Explains the state at the current time, after the time has stopped changing for a moment. */
export function Reasons({ observer, about, at, scenario, isPlaying }: ReasonsProps) {
  const [answer, setAnswer] = useState<{ subject: string; lines: readonly string[] }>();
  const subject = `${observer} ${about} ${scenario}`;
  useEffect(() => {
    if (isPlaying) return setAnswer(undefined);
    let isCurrent = true;
    const timer = setTimeout(() => {
      explainAt(scenario, at, observer, about).then(
        (lines) => isCurrent && setAnswer({ subject, lines }),
        (error: Error) => isCurrent && setAnswer({ subject, lines: [error.message] }),
      );
    }, 150);
    return () => {
      isCurrent = false;
      clearTimeout(timer);
    };
  }, [subject, at, isPlaying]);
  const known = answer?.subject === subject ? answer.lines : ["…"];
  const lines = isPlaying ? ["The reasons appear when playback stops."] : known;
  return (
    <div class="reasons" aria-live="polite">
      <h2>
        {observer} on {about}
      </h2>
      {lines.map((line, i) => (
        <p key={i}>{line}</p>
      ))}
    </div>
  );
}
