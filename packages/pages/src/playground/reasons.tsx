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
}

/** Explains the state at the current time, after the time has stopped changing for a moment. */
export function Reasons({ observer, about, at, scenario }: ReasonsProps) {
  const [lines, setLines] = useState<readonly string[]>([]);
  useEffect(() => {
    let isCurrent = true;
    const timer = setTimeout(() => {
      explainAt(scenario, at, observer, about).then(
        (answer) => isCurrent && setLines(answer),
        (error: Error) => isCurrent && setLines([error.message]),
      );
    }, 150);
    return () => {
      isCurrent = false;
      clearTimeout(timer);
    };
  }, [observer, about, at, scenario]);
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
