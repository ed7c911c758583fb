/**
 * Edits the text of a scenario for the playground's controls. An edit inserts a command at a given
 * time, or changes an option of the first command.
 *
 *     run 10s      with "kill n2" at 4 s:      run 4s · kill n2 · run 6s
 *
 * The run is unchanged up to that time, because the same commands produce the same run.
 * @module
 */
import type { Run } from "./run.ts";
import { scenarioLines } from "./scenario-lines.ts";

/** The result of an edit. */
export interface Changed {
  readonly scenario: string;
  /** The commands that the edit has removed. */
  readonly removed?: readonly string[];
  /** The index of the first line after an inserted command. */
  readonly laterFrom?: number;
}

/** Commands take effect at multiples of this time, so that the text has short numbers. */
const STEP_MS = 100;
/**
 * After a command, the scenario continues for at least this many milliseconds or rounds, so that
 * users see the command's effect.
 */
const MIN_REMAINING = { cluster: 10_000, crowd: 10 };

/** A command that sets the loss or the delay of the whole network. */
const NETWORK_SETTING = /^(loss|latency) \S+$/u;

/** Rounds `at` to the time at which a new command is inserted. */
export function editTime(run: Run, at: number): number {
  if (run.type === "crowd") return Math.min(run.endsAt, Math.floor(at));
  // A new command follows the commands whose effect the picture already shows.
  const shown = run.marks.findLast((mark) => mark.at <= at)?.at ?? 0;
  return Math.min(run.endsAt, Math.max(shown, Math.round(at / STEP_MS) * STEP_MS));
}

/** @param time a time returned by `editTime` */
export function withCommand(scenario: string, run: Run, time: number, command: string): Changed {
  const passes = (length: number): string =>
    run.type === "crowd" ? `run ${length} rounds` : `run ${timeText(length)}`;
  const lines: string[] = [];
  let missing = Math.max(0, MIN_REMAINING[run.type] - (run.endsAt - time));
  let laterFrom: number | undefined;
  for (const { number, text } of scenarioLines(scenario)) {
    const span = run.spans.find(({ line }) => line === number);
    if (laterFrom !== undefined || span === undefined || span.to <= time) {
      lines.push(text);
      continue;
    }
    if (span.from < time) lines.push(passes(time - span.from));
    laterFrom = append(lines, command);
    // Keep a `run until` command unchanged.
    if (/\buntil\b/u.test(text)) lines.push(text);
    else {
      const isLast = span === run.spans.at(-1);
      lines.push(passes(span.to - Math.max(span.from, time) + (isLast ? missing : 0)));
      if (isLast) missing = 0;
    }
  }
  laterFrom ??= append(lines, command);
  if (missing > 0) lines.push(passes(missing));
  return { scenario: lines.join("\n"), laterFrom };
}

/**
 * Appends a command, and returns the new number of lines. A repeated press of a button, or a new
 * value of a field, replaces the command of the same time.
 */
function append(lines: string[], command: string): number {
  const added = command.split("\n");
  const before = lines.slice(-added.length).join("\n");
  const kindOf = (text: string): string => NETWORK_SETTING.exec(text)?.[1] ?? text;
  if (kindOf(before) === kindOf(command)) lines.length -= added.length;
  return lines.push(...added);
}

function timeText(ms: number): string {
  return ms % 1000 === 0 ? `${ms / 1000}s` : `${Math.round(ms)}ms`;
}

/** Returns the value of an option of the first command, as it is written. */
export function optionOf(scenario: string, name: string): string | undefined {
  return optionIn(name).exec(scenario)?.[2];
}

export function withOption(scenario: string, name: string, value: string): string {
  return optionOf(scenario, name) === undefined
    ? scenario.replace(/^(\s*(?:crowd|cluster) .*)$/mu, `$1 ${name}=${value}`)
    : scenario.replace(optionIn(name), `$1${value}`);
}

function optionIn(name: string): RegExp {
  return new RegExp(String.raw`^(\s*(?:crowd|cluster) .* ${name}=)(\S+)`, "mu");
}
