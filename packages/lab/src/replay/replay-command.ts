/**
 * The `hearsay replay FILE` command, which runs a recorded node again. A file is only printed, and
 * not run, if it is a trace, if it has a different `RECORDING_VERSION`, or if this build cannot
 * restore its state.
 *
 *     start ──▶ step ──▶ step ┄┄▶ pause (--step or --break) ──▶ prompt ──▶ continue ┄┄▶ end
 *
 * @module
 */
import { readRecording, RecordingError } from "hearsay/recording";
import { RECORDING_VERSION, writePlain } from "hearsay/internal";
import type { InputRecord, Recording, ReplayStep } from "hearsay/recording";
import { replayNode } from "hearsay/runtime";
import type { ReplayedHearsayNode } from "hearsay/runtime";
import type { Instant, NodeEvent } from "hearsay/kernel";
import { readLines } from "@hearsay/terminal/lines";
import { printable } from "@hearsay/terminal/printable";
import { EXIT, UsageError, written } from "@hearsay/terminal";
import type { Terminal } from "@hearsay/terminal";
import { defaultFunctionOf } from "../files/default-export.ts";
import { readInputFile } from "../files/input-file.ts";
import { ProgressLine } from "../workers/progress-line.ts";
import { breakCondition } from "./break-condition.ts";
import type { BreakCondition } from "./break-condition.ts";
import { answer, namesAt } from "./replay-prompt.ts";
import { describeEvent, describeInput, describeOutput, formatTime } from "./descriptions.ts";
import type { NameOf } from "./descriptions.ts";

export interface ReplayFlags {
  /** Whether to stop at every input. */
  readonly step?: boolean;
  readonly break?: readonly string[];
  /** Whether to show every input and its effects, and not only events. */
  readonly verbose?: boolean;
  readonly json?: boolean;
  /** The only node whose records are shown from a trace. */
  readonly node?: string;
  /** A module whose default export is the recorded node's option `tenants`. */
  readonly tenants?: string;
}

/**
 * The maximum number of characters in a line that is typed at the prompt of a replay. A longer line
 * is ignored, and the help is shown. The limit is more than a person would type.
 */
const MAX_ANSWER_CHARS = 1000;

/**
 * @returns the exit status, which is 1 if the replay differs from the recording or the recorded
 * state cannot be restored
 * @throws UsageError for invalid options, and for a file that is not a recording or has an
 * unsupported version
 */
export async function runReplay(
  file: string,
  flags: ReplayFlags,
  terminal: Terminal,
): Promise<number> {
  const breaks = (flags.break ?? []).map(breakCondition);
  const recording = read(file);
  if (recording.tornLine !== undefined) {
    const what = `it ends in the middle of line ${recording.tornLine}, where its writer was killed`;
    terminal.stderr.write(`hearsay: ${file}: ${what}; the earlier lines are valid\n`);
  }
  if (flags.node !== undefined) checkNode(recording, flags.node);
  const hasStops = flags.step === true || breaks.length > 0;
  const printed = printedAlone(recording);
  if (printed !== undefined) {
    if (hasStops) {
      throw new UsageError(
        `${file}: expected a node's recording for --step and --break, got ${printed}`,
      );
    }
    if (recording.head.kind === "node") {
      terminal.stderr.write(`hearsay: ${file}: shown, but not run again: it is ${printed}\n`);
    }
    return printTrace(recording, flags, terminal);
  }
  const tenants =
    flags.tenants === undefined
      ? undefined
      : await defaultFunctionOf<Parameters<typeof replayNode>[1]>(
          flags.tenants,
          "the node's own protocols",
        );
  let node: ReplayedHearsayNode;
  try {
    node = ofFile(file, () => replayNode(recording, tenants));
  } catch (error) {
    const hasState = recording.records.some(({ record }) => record === "state");
    if (!(error instanceof UsageError) || hasStops || !hasState) throw error;
    // Builds between two releases have the same recording version, but their state may have
    // different fields.
    terminal.stderr.write(`hearsay: ${error.message}. The recording is shown, but not run again\n`);
    await printTrace(recording, flags, terminal);
    return EXIT.failed;
  }
  return new Replay(node, flags, breaks, terminal).run(recording);
}

/**
 * Returns the name of the recorded node. It is empty for a trace, in which each input names its own
 * node.
 */
function recordedName({ config }: Recording["head"]): string {
  return (config as { readonly name?: string } | undefined)?.name ?? "";
}

/** @throws UsageError */
function checkNode({ head, records }: Recording, node: string): void {
  const names = new Set(head.kind === "node" ? [recordedName(head)] : []);
  for (const one of records)
    if (one.record === "input" && one.name !== undefined) names.add(one.name);
  if (names.has(node)) return;
  const known = [...names].slice(0, 10).join(", ") + (names.size > 10 ? ", …" : "");
  throw new UsageError(printable(`--node: expected a node of this file (${known}), got "${node}"`));
}

/**
 * Returns the reason why a recording can only be printed, or `undefined` if it can be run again.
 */
function printedAlone({ head: { kind, version } }: Recording): string | undefined {
  if (kind === "world") return "a trace";
  if (version === RECORDING_VERSION) return undefined;
  return `a recording of version ${version}, and this program can replay only version ${RECORDING_VERSION}`;
}

function read(file: string): Recording {
  const format = {
    name: "a recording",
    checkStart: (block: Buffer) =>
      void readRecording(block.toString("utf8", 0, block.indexOf("\n") + 1 || block.length)),
    // One record holds the whole state of a node, including its maps.
    longLine: /^[\da-f]{8} \{/u,
  };
  return ofFile(file, () => readRecording(readInputFile(file, format).toString()));
}

function ofFile<T>(file: string, act: () => T): T {
  try {
    return act();
  } catch (error) {
    if (!(error instanceof RecordingError)) throw error;
    const { line, expected, received, code } = error;
    const what = printable(`expected ${expected}, got ${String(received)}`);
    throw new UsageError(`${file}:${line}: ${what} (${code})`, { cause: error });
  }
}

class Replay {
  readonly #node: ReplayedHearsayNode;
  readonly #flags: ReplayFlags;
  readonly #breaks: readonly BreakCondition[];
  readonly #terminal: Terminal;
  readonly #nameOf: NameOf;
  readonly #progress: ProgressLine | undefined;
  #stops: boolean;

  constructor(
    node: ReplayedHearsayNode,
    flags: ReplayFlags,
    breaks: readonly BreakCondition[],
    terminal: Terminal,
  ) {
    this.#node = node;
    this.#flags = flags;
    this.#breaks = breaks;
    this.#terminal = terminal;
    this.#nameOf = namesAt(node);
    this.#stops = flags.step ?? false;
    // Show progress only if the replay never stops, because otherwise the remaining time depends on
    // the user.
    const isWhole = !this.#stops && breaks.length === 0;
    if (isWhole && terminal.stderr.isTTY === true) {
      this.#progress = new ProgressLine(terminal, node.replayer.length, " inputs");
    }
  }

  async run({ head, records }: Recording): Promise<number> {
    const { replayer, blueprint } = this.#node;
    const begin = records[0]?.at ?? 0;
    const about = Object.entries(head.about).map(([key, value]) => `${key} ${value}`);
    if (this.#flags.json !== true) {
      const facts = [`${replayer.length} inputs`, ...about].join(", ");
      await this.#say(printable(`${blueprint.name} at ${blueprint.address}: ${facts}`));
    }
    const questions = readLines("standard input", this.#terminal.stdin, MAX_ANSWER_CHARS);
    let first: ReplayStep | undefined;
    try {
      for (let step = replayer.step(); step !== undefined; step = replayer.step()) {
        if (step.difference !== undefined) first ??= step;
        this.#progress?.reach(step.number);
        const isAtBreak = this.#breaks.some((condition) => condition(step));
        const stops = this.#stops || isAtBreak;
        if (!(await this.#show(step, begin, stops))) break;
        if (stops && !(await this.#ask(questions))) break;
      }
    } finally {
      this.#progress?.clear();
      await questions.return(undefined);
    }
    await this.#conclude(first);
    return first === undefined ? EXIT.ok : EXIT.failed;
  }

  /** Prints a step. Resolves to false if the output stream has been closed. */
  #show(step: ReplayStep, begin: number, stops: boolean): Promise<boolean> {
    const { number, at, input, outputs, events, difference } = step;
    if (this.#flags.json === true) {
      return this.#say(writePlain({ number, at, input, outputs, difference }));
    }
    const time = formatTime(at - begin);
    const { name } = this.#node.blueprint;
    const isWhole = stops || difference !== undefined || this.#flags.verbose === true;
    const lines = isWhole ? wholeLines(time, step) : [];
    for (const event of events) {
      const description = describeEvent(name, event, this.#nameOf);
      if (description !== undefined) lines.push(`${time}  ${printable(name)}  ${description}`);
    }
    if (difference !== undefined) lines.push(...differenceLines(step));
    return lines.length === 0 ? Promise.resolve(true) : this.#say(lines.join("\n"));
  }

  /**
   * Runs the prompt until the user resumes the replay. Resolves to false if the user quits or the
   * input ends.
   */
  async #ask(questions: AsyncGenerator<string | undefined>): Promise<boolean> {
    const { replayer } = this.#node;
    for (;;) {
      if (this.#terminal.stdin.isTTY === true) {
        this.#terminal.stdout.write(`${replayer.number}/${replayer.length}> `);
      }
      const { value: line, done } = await questions.next();
      if (done === true) return false;
      const next = answer(line ?? "?", this.#node);
      if (typeof next === "object") await this.#say(next.say);
      else {
        this.#stops = next === "step";
        return next !== "quit";
      }
    }
  }

  async #conclude(first: ReplayStep | undefined): Promise<void> {
    const { number, length, differences } = this.#node.replayer;
    if (this.#flags.json === true) {
      await this.#say(JSON.stringify({ inputs: length, run: number, differences }));
      return;
    }
    const run = number === length ? `${length} inputs` : `${number} of ${length} inputs`;
    if (first === undefined) await this.#say(`${run} run again: the same packets and events`);
    else {
      await this.#say(
        `${run} run again: ${differences} came out differently, first ${first.number}`,
      );
    }
  }

  #say(text: string): Promise<boolean> {
    this.#progress?.clear();
    return written(this.#terminal.stdout, `${text}\n`);
  }
}

function wholeLines(time: string, { number, input, outputs }: ReplayStep): string[] {
  const indent = " ".repeat(time.length + 2);
  const lines = [`${time}  #${number}  ${describeInput(input)}`];
  for (const output of outputs) {
    const description = describeOutput(output);
    if (description !== undefined) lines.push(`${indent}${description}`);
  }
  return lines;
}

function differenceLines({ number, difference }: ReplayStep): string[] {
  const recorded = difference?.recorded ?? "nothing more";
  const replayed = difference?.replayed ?? "nothing more";
  return [
    `  input ${number} came out differently:`,
    `    recorded  ${printable(recorded)}`,
    `    replayed  ${printable(replayed)}`,
  ];
}

/**
 * Prints the events of all nodes of a simulation, or of the recorded node, in chronological order.
 */
async function printTrace(
  { head, records }: Recording,
  { node, verbose, json }: ReplayFlags,
  { stdout }: Terminal,
): Promise<number> {
  const inputs = records.filter((record) => record.record === "input");
  const recorded = recordedName(head);
  // Simulated time starts at 0, but the clock of a real node starts with its process.
  const begin = head.kind === "world" ? 0 : (inputs[0]?.at ?? 0);
  for (const input of inputs) {
    const record = { ...input, name: input.name ?? recorded, at: (input.at - begin) as Instant };
    const { name, at, out } = record;
    if (node !== undefined && name !== node) continue;
    const time = formatTime(at);
    const lines = json === true ? [writePlain(input)] : verbose === true ? traced(record) : [];
    for (const one of json === true ? [] : out) {
      if (one.type !== "notify") continue;
      const description = describeEvent(name, one.event as NodeEvent, (address) => address);
      if (description !== undefined) lines.push(`${time}  ${printable(name)}  ${description}`);
    }
    if (lines.length > 0 && !(await written(stdout, `${lines.join("\n")}\n`))) break;
  }
  return EXIT.ok;
}

function traced({ name = "", at, input, out }: InputRecord): string[] {
  const outputs = out.flatMap((one) => describeOutput(one) ?? []);
  const head = `${formatTime(at)}  ${printable(name)}  ${describeInput(input)}`;
  return [head, ...outputs.map((description) => `${" ".repeat(12)}${description}`)];
}
