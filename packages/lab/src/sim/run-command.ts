/**
 * The `hearsay sim run` command, which runs a scenario file and compares the results with the
 * expected results in the file.
 * @module
 */
import { existsSync, statSync, writeFileSync } from "node:fs";
import { checkStory, runScenarioWith, ScenarioError, ScenarioRunner } from "hearsay/internal";
import type { StoryReport } from "hearsay/internal";
import { ScenarioProgress } from "./scenario-progress.ts";
import { CommandError, EXIT, UsageError } from "@hearsay/terminal";
import type { Terminal } from "@hearsay/terminal";
import { fileText } from "@hearsay/terminal/file-text";
import { isCrowdScenario, runCrowdScenario } from "../crowds/index.ts";
import { readInputFile } from "../files/input-file.ts";
import { wireOf } from "./wire-option.ts";

export interface RunFlags {
  readonly update?: boolean;
  readonly json?: boolean;
  /**
   * How packets are transported.
   * @default "bytes", as in tests
   */
  readonly wire?: string;
  /** The file for a trace of every input and output. */
  readonly trace?: string;
}

const RULE = "----";

export function runScenarioCommand(file: string, flags: RunFlags, terminal: Terminal): number {
  const wire = wireOf(flags.wire) ?? "bytes";
  const text = read(file);
  const isCrowd = isCrowdScenario(text);
  if (isCrowd && flags.trace !== undefined) {
    throw new UsageError("--trace: a crowd cannot be traced; omit this option");
  }
  if (flags.trace !== undefined && isSameFile(file, flags.trace)) {
    throw new UsageError("--trace: the trace would overwrite the scenario; name another file");
  }
  const trace: string[] = [];
  const progress = terminal.stderr.isTTY
    ? new ScenarioProgress(text, isCrowd, terminal)
    : undefined;
  const play = (): string => {
    if (isCrowd) {
      return runCrowdScenario(text, progress && (({ round }) => progress.reach(round)));
    }
    const about = { scenario: file };
    const keep = (lines: string): void => void trace.push(lines);
    const traced = { peers: "each", trace: { write: keep, about } } as const;
    const runner = new ScenarioRunner({ wire, ...(flags.trace !== undefined && traced) });
    return runScenarioWith(text, progress?.runner(runner) ?? runner);
  };
  const played = carriedOut(() => progress?.first(play) ?? play(), file);
  if (flags.trace !== undefined) write(flags.trace, trace.join(""));
  const check = (): StoryReport => checkStory(text, { wire });
  const { violation } = isCrowd ? {} : carriedOut(() => progress?.second(check) ?? check(), file);
  const isExpected = tidy(played) === tidy(text);
  // A scenario without expected results is only printed.
  const isFirst = !text.split("\n").includes(RULE);
  if (flags.update === true && !isExpected) write(file, played);
  if (flags.json === true) {
    const result = { file, asExpected: isExpected, told: played, violation };
    terminal.stdout.write(`${JSON.stringify(result, undefined, 2)}\n`);
  } else if (flags.update === true) {
    terminal.stdout.write(`${file}: ${isExpected ? "as it was" : "rewritten"}\n`);
  } else {
    terminal.stdout.write(isFirst || isExpected ? played : `${difference(text, played)}\n`);
  }
  if (violation !== undefined && flags.json !== true) {
    const { checker, at, node, message } = violation;
    terminal.stderr.write(`${file}: ${checker} at ${Math.round(at)} ms: ${node} ${message}\n`);
  }
  const isWell = violation === undefined && (isExpected || isFirst || flags.update === true);
  return isWell ? EXIT.ok : EXIT.failed;
}

/**
 * Removes trailing spaces from each line and empty lines from the end of the file, because editors
 * add and remove them.
 */
function tidy(text: string): string {
  return text.replaceAll(/[^\S\n]+$/gmu, "").trimEnd();
}

/** Returns a diff that marks the expected lines with `-` and the actual lines with `+`. */
function difference(expected: string, played: string): string {
  const left = expected.split("\n");
  const right = played.split("\n");
  let start = 0;
  while (start < left.length && left[start] === right[start]) start++;
  let end = 0;
  const shortest = Math.min(left.length, right.length) - start;
  while (end < shortest && left[left.length - 1 - end] === right[right.length - 1 - end]) end++;
  return [
    ...left.slice(Math.max(0, start - 3), start).map((line) => `  ${line}`),
    ...left.slice(start, left.length - end).map((line) => `- ${line}`),
    ...right.slice(start, right.length - end).map((line) => `+ ${line}`),
  ].join("\n");
}

function carriedOut<T>(act: () => T, file: string): T {
  try {
    return act();
  } catch (error) {
    if (!(error instanceof ScenarioError)) throw error;
    throw new UsageError(`${file}:${error.line}: ${error.message.replace(/^line \d+: /u, "")}`);
  }
}

function read(file: string): string {
  const checkStart = (block: Buffer): void => {
    // The block may end in the middle of a line or of a character.
    const lines = fileText(file, block.subarray(0, block.lastIndexOf("\n") + 1)).split("\n");
    const first = lines.findIndex((line) => /^\s*[^#\s]/u.test(line));
    if (first < 0 || /^\s*(?:cluster|crowd)\b/u.test(lines[first] as string)) return;
    throw new UsageError(
      `${file}:${first + 1}: begin with a cluster, such as cluster a b c seed=7`,
    );
  };
  return fileText(file, readInputFile(file, { name: "a scenario", checkStart }));
}

/** Whether two paths refer to the same file, even through a link or a different spelling. */
function isSameFile(first: string, second: string): boolean {
  if (!existsSync(first) || !existsSync(second)) return false;
  const [a, b] = [statSync(first, { bigint: true }), statSync(second, { bigint: true })];
  return a.isFile() && a.dev === b.dev && a.ino === b.ino;
}

function write(file: string, text: string): void {
  try {
    writeFileSync(file, text);
  } catch (error) {
    throw new CommandError(`cannot write ${file}: ${(error as Error).message}`);
  }
}
