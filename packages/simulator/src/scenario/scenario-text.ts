/**
 * The format of scenario files, which contain commands for a cluster and their results.
 *
 *     # A partition heals without a false "dead".        comments are preserved
 *     cluster a b c   preset=local seed=7                one command per line
 *     ----
 *     ok                                                 the results
 *                                                        an empty line ends a block
 *     partition a b | c
 *     run 1500ms
 *     ----
 *        912ms  c  suspects a
 *
 * The format is the same as in the data-driven tests of etcd's raft library.
 * @module
 */
import { HearsayError } from "../../../hearsay/src/core/kernel/index.ts";

/** Thrown when a scenario has an unknown command, or a command that its cluster cannot execute. */
export class ScenarioError extends HearsayError {
  override readonly name = "ScenarioError";
  /** The line number, counted from 1. */
  readonly line: number;

  constructor(line: number, message: string, cause?: unknown) {
    super("ERR_OPTION", `line ${line}: ${message}`, cause === undefined ? {} : { cause });
    this.line = line;
  }
}

/** A command or comment line of a scenario, which appears above a `----`. */
export interface ScenarioLine {
  /** The line number, counted from 1. */
  readonly number: number;
  readonly text: string;
}

/** Commands and comments, and their expected results. */
export interface ScenarioBlock {
  readonly lines: readonly ScenarioLine[];
  readonly expected: readonly string[];
}

const RULE = "----";

export function parseScenario(text: string): ScenarioBlock[] {
  const blocks: ScenarioBlock[] = [];
  let lines: ScenarioLine[] = [];
  let expected: string[] | undefined;
  const close = (): void => {
    if (lines.length > 0 || expected !== undefined)
      blocks.push({ lines, expected: expected ?? [] });
    lines = [];
    expected = undefined;
  };
  for (const [i, raw] of text.split("\n").entries()) {
    const line = raw.trimEnd();
    if (line === "") close();
    else if (expected !== undefined) expected.push(line);
    else if (line === RULE) expected = [];
    else lines.push({ number: i + 1, text: line });
  }
  close();
  return blocks;
}

/** The text of a scenario with its actual results; `outputs` has one entry for each block. */
export function formatScenario(
  blocks: readonly ScenarioBlock[],
  outputs: readonly (readonly string[])[],
): string {
  const texts = blocks.map(({ lines }, i) => {
    const above = lines.map(({ text }) => text);
    const below = lines.some(isCommand) ? [RULE, ...(outputs[i] ?? [])] : [];
    return [...above, ...below].join("\n");
  });
  return `${texts.join("\n\n")}\n`;
}

export function isCommand({ text }: ScenarioLine): boolean {
  return !text.trimStart().startsWith("#");
}

const QUESTIONS = "members|agree|counts|topics|maps|state|judgements|aggregates";
const ENDS_BLOCK = new RegExp(`^(cluster|run|${QUESTIONS})\\b`);
const IS_QUESTION = new RegExp(`^(${QUESTIONS})\\b`);

/**
 * Divides the lines of a scenario that was built in code into blocks. A block ends after a command
 * that advances time or prints a result.
 */
export function blocksOf(all: readonly ScenarioLine[]): ScenarioBlock[] {
  const blocks: ScenarioLine[][] = [[]];
  for (const line of all) {
    const last = blocks.at(-1) as ScenarioLine[];
    const ended = last.some(({ text }) => ENDS_BLOCK.test(text)) && !IS_QUESTION.test(line.text);
    if (ended) blocks.push([line]);
    else last.push(line);
  }
  return blocks.map((lines) => ({ lines, expected: [] }));
}
