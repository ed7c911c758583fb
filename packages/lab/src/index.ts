/**
 * The commands of the laboratory. `hearsay`, of the package `@hearsay/agent`, finds them here.
 *
 *     hearsay sim …  ──▶ runCommand ──▶ commands/sim.ts declares it ──▶ sim/ and measure/ are loaded and run it
 *
 * @module
 */
import { treeOf } from "@hearsay/terminal/command-tree";
import { Command, runProgram } from "@hearsay/terminal/program";
import type { End } from "@hearsay/terminal/program";
import { addExperiment } from "./commands/experiment.ts";
import { addPapers } from "./commands/papers.ts";
import { addReplay } from "./commands/replay.ts";
import { addSim } from "./commands/sim.ts";

/** The streams from which a command reads and to which it writes. `process` has all of them. */
export interface Streams {
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly stdin: AsyncIterable<string | Uint8Array> & { readonly isTTY?: boolean };
  readonly stdout: Output;
  readonly stderr: Output;
}

export interface Output {
  write(text: string | Uint8Array, done?: (error?: Error | null) => void): unknown;
  readonly isTTY?: boolean;
  readonly columns?: number | undefined;
}

/** A command and its options as data, for shell completion. */
export interface CommandTree {
  readonly name: string;
  readonly description: string;
  readonly options: readonly {
    readonly flags: readonly string[];
    readonly description: string;
    /**
     * The option's value: a list of choices, `file`, `directory` or `text`. `undefined` if the
     * option takes no value.
     */
    readonly value: readonly string[] | "file" | "directory" | "text" | undefined;
  }[];
  /** Whether an operand is a file. */
  readonly takesFile: boolean;
  readonly commands: readonly CommandTree[];
}

/**
 * Runs one command to completion.
 * @param args the command (`sim`, `papers`, `experiment` or `replay`), followed by its arguments
 * @returns the exit status; invalid arguments never cause a rejection
 */
export function runCommand(args: readonly string[], streams: Streams): Promise<number> {
  return runProgram(args, streams, (program, end) => declare(program, streams, end));
}

/** All commands that `runCommand` runs. */
export function commandTrees(streams: Streams): readonly CommandTree[] {
  const program = new Command("hearsay").enablePositionalOptions();
  declare(program, streams, () => {});
  return treeOf(program).commands;
}

function declare(program: Command, streams: Streams, end: End): void {
  for (const add of [addSim, addPapers, addExperiment, addReplay]) add(program, streams, end);
}
