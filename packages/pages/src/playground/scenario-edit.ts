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

/** Commands take effect at multiples of this time, so that the text has short numbers. */
const STEP_MS = 100;
/**
 * After a command, the scenario continues for at least this many milliseconds or rounds, so that
 * users see the command's effect.
 */
const MIN_REMAINING = { cluster: 10_000, crowd: 10 };

/** Rounds `at` to the time at which a new command is inserted. */
export function editTime({ type, endsAt }: Run, at: number): number {
  const step = type === "crowd" ? 1 : STEP_MS;
  return Math.min(endsAt, Math.round(at / step) * step);
}

/** @param time a time returned by `editTime` */
export function withCommand(scenario: string, run: Run, time: number, command: string): string {
  const passes = (length: number): string =>
    run.type === "crowd" ? `run ${length} rounds` : `run ${timeText(length)}`;
  const lines: string[] = [];
  let missing = Math.max(0, MIN_REMAINING[run.type] - (run.endsAt - time));
  let isAdded = false;
  for (const { number, text } of scenarioLines(scenario)) {
    const span = run.spans.find(({ line }) => line === number);
    if (isAdded || span === undefined || span.to <= time) {
      lines.push(text);
      continue;
    }
    isAdded = true;
    if (span.from < time) lines.push(passes(time - span.from));
    lines.push(command);
    // Keep a `run until` command unchanged.
    if (/\buntil\b/u.test(text)) lines.push(text);
    else {
      const isLast = span === run.spans.at(-1);
      lines.push(passes(span.to - Math.max(span.from, time) + (isLast ? missing : 0)));
      if (isLast) missing = 0;
    }
  }
  if (!isAdded) lines.push(command);
  if (missing > 0) lines.push(passes(missing));
  return lines.join("\n");
}

function timeText(ms: number): string {
  return ms % 1000 === 0 ? `${ms / 1000}s` : `${Math.round(ms)}ms`;
}

/**
 * Returns the number of nodes: 6 for `cluster n1..n6`, 400 for `crowd 400 rumor`, and `undefined`
 * if the nodes have other names.
 */
export function sizeOf(scenario: string): number | undefined {
  const [, crowd, cluster] =
    /^\s*(?:crowd (\d+)|cluster n1\.\.n(\d+)(?: [a-zA-Z]+=|$))/mu.exec(scenario) ?? [];
  const size = Number(crowd ?? cluster);
  return size > 0 ? size : undefined;
}

export function withSize(scenario: string, size: number): string {
  return scenario.replace(/^(\s*crowd |\s*cluster n1\.\.n)\d+/mu, `$1${size}`);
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
