/**
 * The scenarios that a chapter compares, each with its result.
 * @module
 */
import { useEffect, useState } from "preact/hooks";
import type { Chapter } from "./chapter.ts";
import { runText } from "./scenario-worker.ts";

export interface ChoicesProps {
  readonly chapter: Chapter;
  readonly choice: number;
  onChoice(choice: number): void;
}

export function Choices({ chapter, choice, onChoice }: ChoicesProps) {
  const { choices, outcome } = chapter;
  const [outcomes, setOutcomes] = useState<readonly string[]>([]);
  useEffect(() => {
    let isOpen = true;
    setOutcomes([]);
    const compare = async (): Promise<void> => {
      for (const { scenario } of choices) {
        const run = await runText(scenario);
        if (!isOpen) return;
        setOutcomes((before) => [...before, outcome(run)]);
      }
    };
    // The chapter itself reports a scenario that cannot run.
    compare().catch(() => {});
    return () => {
      isOpen = false;
    };
  }, [chapter]);
  if (choices.length < 2) return null;
  return (
    <fieldset class="choices">
      <legend>Compare</legend>
      {choices.map(({ name }, i) => (
        <label key={name}>
          <input type="radio" name="choice" checked={i === choice} onChange={() => onChoice(i)} />
          <span>
            {name}
            <small>{outcomes[i] ?? "…"}</small>
          </span>
        </label>
      ))}
    </fieldset>
  );
}
