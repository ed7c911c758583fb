/**
 * The lines of a scenario without the results below each `----`.
 * @module
 */
import { HearsayError } from "hearsay/kernel";
import type { ScenarioLine } from "hearsay/internal";

/** The time span of a `run` command, in milliseconds or rounds. */
export interface RunSpan {
  /** The line number, counted from 1. */
  readonly line: number;
  readonly from: number;
  readonly to: number;
}

/** Returns the lines of a scenario without its results. Comments and empty lines are included. */
export function scenarioLines(text: string): ScenarioLine[] {
  const lines: ScenarioLine[] = [];
  let isOutput = false;
  for (const [i, line] of text.trimEnd().split("\n").entries()) {
    // Results begin below ---- and end with an empty line.
    if (line.trim() === "----") isOutput = true;
    else if (line.trim() === "") isOutput = false;
    if (!isOutput) lines.push({ number: i + 1, text: line });
  }
  return lines;
}

export function commandLines(text: string): ScenarioLine[] {
  return scenarioLines(text)
    .map(({ number, text: line }) => ({ number, text: line.trim() }))
    .filter(({ text: line }) => line !== "" && !line.startsWith("#"));
}

export function tooMuch(limit: string): HearsayError {
  return new HearsayError(
    "ERR_OPTION",
    `the playground runs at most ${limit}; use hearsay sim run for more`,
  );
}
